/**
 * Pairs the parts of a found table with those of the plan, and says which of them a copy has made. The inventory
 * knows that. In a table without one, these count as copied:
 *
 *   - a part that the plan has too, and a foreign key with a mark;
 *   - the rules of a marked column that the source has lost;
 *   - a NOT NULL of a marked column. It may be the user's, so it stays until the source has a NULL.
 */
import { ruleNameBytesMax } from "../limits.ts";
import type {
  FoundColumn,
  FoundPart,
  FoundTable,
  TablePart,
} from "./editor.ts";
import {
  entryId,
  type Inventory,
  inventoryIn,
  inventoryText,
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
const doubtful = originOf("doubtful");
const gone = originOf("gone");

/** True if a sink has created the table. */
export function isOwnTable({ columns, comment }: FoundTable): boolean {
  return !!inventoryIn(comment) ||
    columns.some(({ mark }) => mark === "copied" || mark === "chosen");
}

/** True for the table of a pipeline, a file or release 5: values have typed a column that a copy would have declared. */
export function isMadeFromValues(
  wanted: WantedTable,
  found: FoundTable,
): boolean {
  if (inventoryIn(found.comment)) return false;
  if (found.columns.some(({ mark }) => mark === "copied")) return false;
  return columnPairs(wanted, found, undefined).some(({ wanted: column }) =>
    column?.source.type && column.type && !column.type.chosen
  );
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
  const lost = columns.filter((it) => !it.wanted).map((it) => it.found.name);
  const all = [
    ...wanted.parts,
    ...doubtfulParts(columns, wanted, found, inventory),
  ];
  const byPlace = Map.groupBy(all, placeOf);
  const free = new Set(all);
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
    if (isEnd) continue;
    entries.set(entryId(placeOf(part)), due);
    if (part.origin === doubtful) entries.set(partId(part), doubtful);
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

/** The NOT NULLs that the source lacks, and that are older than the inventory. */
function doubtfulParts(
  columns: readonly ColumnPair[],
  wanted: WantedTable,
  found: FoundTable,
  inventory: Inventory | undefined,
): readonly WantedPart[] {
  const planned = new Set(wanted.parts.map(placeOf));
  const present = new Set(found.parts.map(placeOf));
  return columns.flatMap(({ wanted: column }) => {
    if (!column) return [];
    const { name, source } = column;
    const part = { kind: "not null", columns: [name], name: "" } as const;
    const isOld = inventory
      ? inventory.get(partId(part)) === doubtful
      : present.has(placeOf(part));
    if (!isOld || planned.has(placeOf(part))) return [];
    const rule = { kind: part.kind, name, column: { ...source, name } };
    return { ...part, origin: doubtful, rule, mayRefuse: true };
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

function columnId({ name, mark }: FoundColumn): string {
  return entryId(name, mark === "copied" ? mark : "chosen");
}
