/**
 * Pairs the parts of a found table with those of the plan, and says which of them a copy has made. The inventory
 * knows that. In a table without one, these count as copied:
 *
 *   - a part that the plan has too, and a foreign key with a mark;
 *   - the rules of a marked column that the source has lost.
 *
 * An entry whose part is gone shows that the user has dropped the part, unless a run has noted it as due.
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
  /** False for a view or another table, which says nothing about the rules. */
  readonly isOrigin: boolean;
  /** The entries of the wanted parts that the user has dropped or changed. */
  readonly declined: Inventory;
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
/** The entry that says from which table the copy was made. */
const sourceId = entryId("source");

/** True if a sink has created the table. */
export function isOwnTable({ columns, comment }: FoundTable): boolean {
  return !!inventoryIn(comment) ||
    columns.some(({ mark }) => mark === "copied" || mark === "chosen");
}

/**
 * True if values have typed a column that a copy would have declared, as in the table of a pipeline or a file.
 * In SQLite, a copy often declares none. Then only its rules show a copied table without an inventory.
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

/** The foreign keys that a copy has made, as far as the table shows that without its source. */
export function copiedKeysOf(table: FoundTable): readonly FoundPart[] {
  const inventory = inventoryIn(table.comment);
  return table.parts.filter((part) =>
    part.kind === "foreign key" &&
    (part.isMarked || inventory?.has(partId(part)))
  );
}

export function placeOf({ kind, columns }: TablePart): string {
  return JSON.stringify([kind, columns]);
}

export function pairingOf(wanted: WantedTable, found: FoundTable): Pairing {
  const inventory = inventoryIn(found.comment);
  const columns = columnPairs(wanted, found, inventory);
  const lost = columns.filter((it) => !it.wanted).map((it) => it.found.name);
  const isDue = (part: TablePart) => !!inventory?.has(dueId(part));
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
    const isMade = wanted.isCreated || !!part.isMarked || isDue(part);
    const match = take(
      part,
      (it) =>
        hasNameOf(part, it) &&
        (isMade || !inventory && !isOtherDefault(part, it)),
    );
    const isOfLost = !inventory && !part.kind.endsWith("index") &&
      part.columns.some((name) => lost.includes(name));
    return {
      found: part,
      wanted: match,
      isOwn: !!match || !!part.isMarked || isOfLost,
    };
  });
  const left = new Map(inventory);
  for (const part of found.parts) left.delete(partId(part));
  const declined = new Map<string, string>();
  const settled = new Set<WantedPart>();
  for (const part of free.values().filter((it) => !isDue(it))) {
    // The id has the name that the target gave the part. Without the part, only its origin finds the entry.
    const id = part.origin === originOf()
      ? partId(part)
      : left.keys().find((id) => left.get(id) === part.origin);
    if (!id || !left.delete(id)) continue;
    declined.set(id, part.origin);
    settled.add(part);
  }
  // A part of the user serves the plan too.
  const parts = pairs.map((pair) =>
    pair.isOwn ? pair : { ...pair, wanted: take(pair.found, () => true) }
  );
  const missing = Array.from(
    free.difference(settled),
    (part) => ({ part, wasRefused: !!inventory?.has(refusalId(part)) }),
  );
  const isOrigin = isFromOrigin(wanted, parts, inventory);
  return {
    hasInventory: !!inventory,
    isOrigin,
    columns,
    parts,
    missing,
    declined,
  };
}

/** A replace follows any source. A stored inventory can lack the origin. */
function isFromOrigin(
  wanted: WantedTable,
  parts: readonly PartPair[],
  inventory: Inventory | undefined,
): boolean {
  if (wanted.isCreated || wanted.mode === "replace") return true;
  const hasKey = wanted.parts.some(({ kind }) => kind === "primary key");
  const key = parts.find((it) => it.isOwn && it.found.kind === "primary key");
  const sharesName = parts.some((it) => it.isOwn && it.wanted?.name);
  // A view or an extract in another database can have the name of the origin.
  if (key && !hasKey && !sharesName) return false;
  const origin = inventory?.get(sourceId);
  if (origin) return origin === wanted.origin;
  if (wanted.isNamesake || sharesName) return true;
  return inventory
    ? parts.every((it) => !it.isOwn || it.wanted)
    : wanted.parts.length > 0;
}

/** True if the origin had the target's name in the source's schema, and the source has a part whose name is unique there. */
export function isRenamedOrigin(
  wanted: WantedTable,
  { comment }: FoundTable,
  { parts }: Pairing,
): boolean {
  return inventoryIn(comment)?.get(sourceId) === wanted.namesakeOrigin &&
    parts.some((it) => it.isOwn && it.wanted?.hasUniqueName);
}

/** The inventory in which a part is due, or no longer. Undefined if the table has none. */
export function inventoryWithDue(
  { comment }: FoundTable,
  part: TablePart,
  isDue: boolean,
): string | undefined {
  const inventory = inventoryIn(comment);
  if (!inventory) return undefined;
  const entries = new Map(inventory).set(dueId(part), due);
  if (!isDue) entries.delete(dueId(part));
  return inventoryText(entries);
}

/** The text of the inventory while a run changes the table, or at its end. Only the origin changes it. */
export function nextInventory(
  wanted: WantedTable,
  found: FoundTable,
  when: "during" | "end",
): string | undefined {
  const { columns, parts, missing, declined, isOrigin } = pairingOf(
    wanted,
    found,
  );
  if (!isOrigin) return undefined;
  const isEnd = when === "end";
  const old = inventoryIn(found.comment);
  const entries = new Map(isEnd ? declined : old);
  // A change of the comment locks a table of MySQL, so a stored inventory without this entry does not get it.
  if (wanted.isCreated || (old?.has(sourceId) ?? wanted.isNamesake)) {
    // After a replace from a view, the former origin can bring the rules back.
    const former = wanted.parts.length === 0 ? old?.get(sourceId) : undefined;
    entries.set(sourceId, former ?? wanted.origin);
  }
  for (const { found, wanted, origin } of columns) {
    // Such a column has its own comment, and MySQL has little room for the list.
    if (found.mark === "copied") continue;
    const now = wanted ? originOf(wanted.source.shown) : gone;
    entries.set(columnId(found), isEnd ? now : origin ?? now);
  }
  for (const { found, wanted, isOwn } of parts) {
    const id = partId(found);
    if (isOwn) entries.set(id, wanted?.origin ?? old?.get(id) ?? gone);
  }
  for (const { part } of missing) {
    if (!part.rule && part.kind === "foreign key") continue;
    entries.set(dueId(part), due);
    if (isEnd) entries.set(refusalId(part), refused);
  }
  return inventoryText(entries);
}

function columnPairs(
  { columns, isCreated }: WantedTable,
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
    // In MySQL, a default hides the mark of a chosen column until the table has its inventory.
    const isOwn = found.mark || isCreated && wanted?.type?.chosen;
    return isOwn && (origin || isNew) ? { found, wanted, origin } : [];
  });
}

/** A copied name can begin with that of its table, and can be cut. */
function hasNameOf({ name }: FoundPart, wanted: WantedPart): boolean {
  return name.includes(wanted.name) ||
    new TextEncoder().encode(name).length >= ruleNameBytesMax;
}

/** True if the SQL of a default does not show the value of the source. */
export function isOtherDefault(
  { name }: FoundPart,
  { rule }: WantedPart,
): boolean {
  if (rule?.kind !== "default") return false;
  const given = rule.column.default!;
  if (given === "now") return !/now|cur|local/i.test(name);
  if (given === "uuid") return !name.includes("uuid");
  const text = /'(.*?)\\?'[^']*$/s.exec(name)?.[1]?.replaceAll("''", "'") ??
    name;
  return text !== given.text && Number(text) !== Number(given.text);
}

function dueId(part: TablePart): string {
  return entryId(placeOf(part));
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
