/**
 * Pairs the parts of a found table with those of the plan, and says which of them a copy has made. The inventory
 * knows that. In a table without one, these count as copied:
 *
 *   - a part that the plan has too, and a foreign key with a mark;
 *   - the rules of a marked column that the source has lost.
 */
import { ruleNameBytesMax } from "../limits.ts";
import type {
  FoundColumn,
  FoundPart,
  FoundTable,
  TableEditor,
  TablePart,
} from "./editor.ts";
import {
  entryId,
  type Inventory,
  inventoryIn,
  inventoryText,
  noInventoryYet,
  originOf,
} from "./inventory.ts";
import type { WantedColumn, WantedPart, WantedTable } from "./wanted_table.ts";

export interface Pairing {
  readonly hasInventory: boolean;
  /** The user's columns are not among them. */
  readonly columns: readonly ColumnPair[];
  readonly parts: readonly PartPair[];
  readonly missing: readonly {
    readonly part: WantedPart;
    readonly wasRefused: boolean;
  }[];
}

export interface ColumnPair {
  readonly found: FoundColumn;
  readonly wanted: WantedColumn | undefined;
  /** As in the inventory. */
  readonly origin: string | undefined;
}

export interface PartPair {
  readonly found: FoundPart;
  readonly wanted: WantedPart | undefined;
  readonly isOwn: boolean;
}

/** These stand in the place of an origin. A missing part is due from before it is added, so a kill loses nothing. */
const due = originOf("due");
const refused = originOf("refused");
const gone = originOf("gone");

/** True if a sink has created the table. */
export function isOwnTable({ columns, comment }: FoundTable): boolean {
  return !!inventoryIn(comment) ||
    columns.some(({ mark }) => mark === "copied" || mark === "chosen");
}

/**
 * True for the table of a pipeline, a file or release 5: values have typed a column that a copy would have declared.
 * In SQLite, a copy often declares none. Then only its rules show a table of release 6.
 */
export function isMadeFromValues(
  wanted: WantedTable,
  found: FoundTable,
  { hasStrictTypes }: Pick<TableEditor, "hasStrictTypes">,
): boolean {
  const { comment, columns } = found;
  if (inventoryIn(comment) || comment.includes(noInventoryYet)) return false;
  if (columns.some(({ mark }) => mark === "copied")) return false;
  const declared = columnPairs(wanted, found, undefined).flatMap((it) =>
    it.wanted ?? []
  )
    .filter(({ type }) => type && !type.chosen);
  if (declared.length > 0) return declared.some(({ source }) => source.type);
  return !hasStrictTypes && !hasCopiedRule(found);
}

/** A pipeline gives rules only to its key, and a user of SQLite would have to rebuild the table for these. */
function hasCopiedRule({ columns, parts }: FoundTable): boolean {
  const key = parts.find(({ kind }) => kind === "primary key")?.columns;
  const others = columns.filter(({ name, mark }) =>
    mark && !key?.includes(name)
  );
  return parts.some(({ kind, isMarked, columns: [column] }) =>
    isMarked ||
    (kind === "not null" || kind === "default") &&
      others.some(({ name }) => name === column)
  );
}

/** The copied columns that the source has dropped. */
export function lostColumnsOf(
  wanted: WantedTable,
  found: FoundTable,
): readonly string[] {
  return columnPairs(wanted, found, inventoryIn(found.comment))
    .filter((it) => !it.wanted).map((it) => it.found.name);
}

/** The foreign keys that a copy has made, as far as the table shows that without its source. */
export function copiedKeysOf(table: FoundTable): readonly FoundPart[] {
  const inventory = inventoryIn(table.comment);
  return table.parts.filter((part) =>
    part.key && (part.isMarked || inventory?.has(partId(part)))
  );
}

export function placeOf({ kind, columns }: TablePart): string {
  return JSON.stringify([kind, columns]);
}

export function pairingOf(wanted: WantedTable, found: FoundTable): Pairing {
  const inventory = inventoryIn(found.comment);
  const columns = columnPairs(wanted, found, inventory);
  const lost = lostColumnsOf(wanted, found);
  const byPlace = Map.groupBy(wanted.parts, placeOf);
  const free = new Set(wanted.parts);
  const take = (part: FoundPart, fits: (it: WantedPart) => boolean) => {
    const match = byPlace.get(placeOf(part))?.find((it) =>
      free.has(it) && fits(it)
    );
    if (match) free.delete(match);
    return match;
  };
  const pairs = found.parts.map((part): PartPair => {
    const origin = inventory?.get(partId(part));
    if (origin) {
      return {
        found: part,
        wanted: take(part, (it) => it.origin === origin),
        isOwn: true,
      };
    }
    const mayBeOwn = !inventory || !!part.isMarked ||
      inventory.get(entryId(placeOf(part))) === due;
    const match = take(part, (it) => mayBeOwn && hasNameOf(part, it));
    const isOfLost = !inventory && !part.kind.endsWith("index") &&
      part.columns.some((name) => lost.includes(name));
    return {
      found: part,
      wanted: match,
      isOwn: !!match || !!part.isMarked || isOfLost,
    };
  });
  // A part of the user serves the plan too.
  const parts = pairs.map((pair) =>
    pair.isOwn ? pair : { ...pair, wanted: take(pair.found, () => true) }
  );
  const missing = Array.from(
    free,
    (part) => ({ part, wasRefused: !!inventory?.has(refusalId(part)) }),
  );
  return { hasInventory: !!inventory, columns, parts, missing };
}

/** The text of the inventory while a run changes the table, or at its end. */
export function nextInventory(
  wanted: WantedTable,
  found: FoundTable,
  when: "during" | "end",
): string {
  const { columns, parts, missing } = pairingOf(wanted, found);
  const isEnd = when === "end";
  const entries = new Map<string, string>();
  for (const { found, wanted, origin } of columns) {
    // Such a column has its own comment, and MySQL has little room for the list.
    if (found.mark === "copied") continue;
    const now = wanted ? originOf(wanted.source.shown) : gone;
    entries.set(columnId(found), isEnd ? now : origin ?? now);
  }
  for (const { found, wanted, isOwn } of parts) {
    if (isOwn) entries.set(partId(found), wanted?.origin ?? gone);
  }
  for (const { part, wasRefused } of missing) {
    if (wasRefused || isEnd && (part.rule || part.kind !== "foreign key")) {
      entries.set(refusalId(part), refused);
    }
    if (!isEnd) entries.set(entryId(placeOf(part)), due);
  }
  return inventoryText(entries);
}

function columnPairs(
  { columns }: WantedTable,
  table: FoundTable,
  inventory: Inventory | undefined,
): readonly ColumnPair[] {
  return table.columns.flatMap((found) => {
    const wanted = columns.find(({ name }) => name === found.name);
    const origin = inventory?.get(columnId(found));
    // A user who removes the comment of a declared type takes the column over.
    const isNew = wanted
      ? found.mark !== "lost" || wanted.type?.chosen
      : !inventory || found.mark === "copied";
    return found.mark && (origin || isNew) ? { found, wanted, origin } : [];
  });
}

/** A copied name can begin with that of its table, and can be cut. */
function hasNameOf({ name }: FoundPart, wanted: WantedPart): boolean {
  return name.includes(wanted.name) ||
    new TextEncoder().encode(name).length >= ruleNameBytesMax;
}

function partId(part: TablePart): string {
  return entryId(placeOf(part), part.kind === "primary key" ? "" : part.name);
}

function refusalId(part: WantedPart): string {
  return entryId(placeOf(part), part.origin, refused);
}

function columnId({ name }: FoundColumn): string {
  return entryId(name, "chosen");
}
