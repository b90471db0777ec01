/**
 * Decides how a table of an earlier copy becomes what a fresh copy would create. Before the rows, it only gets
 * looser. After them, it gets what it lacks. Only a part in its inventory is ever dropped.
 *
 *   found:   rate numeric(10,2), fax not null, a key to "banks", the user's index on (rate)
 *   wanted:  rate numeric(10,4), an index on (day), the same key, but "banks" is not in this run
 *   before:  lift the key, drop the NOT NULL of fax, retype rate
 *   after:   add the index. After a replace, also drop fax. The lifted key returns if the rows allow it.
 */
import { copiedComment } from "../definitions/copied_table.ts";
import type { Rule } from "../definitions/rules.ts";
import { canChangeValues, commonType } from "./common_type.ts";
import type {
  ColumnType,
  FoundColumn,
  FoundPart,
  FoundTable,
  TableEditor,
} from "./editor.ts";
import { originOf } from "./inventory.ts";
import {
  type ColumnPair,
  type Pairing,
  pairingOf,
  type PartPair,
} from "./pairing.ts";
import type { WantedPart, WantedTable } from "./wanted_table.ts";

export type UpkeepStep =
  | { readonly kind: "drop"; readonly part: FoundPart }
  | LiftStep
  /** The first type that the database accepts counts. Without types, the column changes with the rows. */
  | {
    readonly kind: "retype";
    readonly column: FoundColumn;
    readonly types: readonly ColumnType[];
    /** True if the old type could round or respell a new value, so no row may come before the change. */
    readonly isRequired?: boolean;
  }
  | { readonly kind: "drop column"; readonly column: FoundColumn }
  /** With `wasRefused`, an earlier run has told the user. */
  | {
    readonly kind: "add";
    readonly part: WantedPart;
    readonly wasRefused: boolean;
  }
  /** The source lacks the part, but it may be the user's, or the run finds rows by it. */
  | { readonly kind: "keep unknown" | "keep key"; readonly part: FoundPart };

/** Drops a part until the rows are written. */
export interface LiftStep {
  readonly kind: "lift";
  readonly part: FoundPart;
  readonly rule: Rule;
  /** True if the step waits until the table refuses a row. */
  readonly waits: boolean;
}

type Types = Pick<TableEditor, "textType" | "swapsTypes" | "hasStrictTypes">;

export function stepsBefore(
  wanted: WantedTable,
  found: FoundTable,
  types: Types,
): readonly UpkeepStep[] {
  const pairing = pairingOf(wanted, found);
  const retypes: UpkeepStep[] = [];
  const changing = new Set<string>();
  for (const pair of pairing.columns) {
    const column = pair.found;
    if (wouldBecomeText(pair, types)) {
      changing.add(column.name);
      retypes.push({ kind: "retype", column, types: [pair.wanted!.type!] });
      continue;
    }
    if (!isStale(pair)) continue;
    // In a draft, the values type a chosen column. A text holds them all.
    const followsRows = column.mark === "chosen"
      ? wanted.mode === "replace" || column.type === types.textType
      : wanted.mode === "replace" && types.swapsTypes && !column.isInView;
    const holding = followsRows
      ? []
      : holdingTypes(column, pair.wanted!.type!, types);
    const changes = wanted.mode === "replace" || followsRows ||
      holding.length > 0;
    if (!changes) continue;
    changing.add(column.name);
    // If only the old rows refuse the type, the draft of a replace still gets it.
    const hasOtherWay = wanted.mode === "replace" && !column.isInView &&
      !holding[0]?.isWider;
    // The sink checks each value of a chosen column.
    const isRequired = !hasOtherWay && column.mark !== "chosen" &&
      canChangeValues(column.type, pair.wanted!.type!.sql);
    retypes.push({ kind: "retype", column, types: holding, isRequired });
  }
  return [
    ...pairing.parts.flatMap((it) =>
      partStep(it, pairing, wanted, changing) ?? []
    ),
    ...retypes,
  ];
}

/**
 * `on_conflict: nothing` without `key` skips a row for any unique index. But a copied index must refuse a new row, so
 * that it is lifted. Until then, only the primary key of the source skips rows.
 */
export function skippingKeyOf(
  wanted: WantedTable,
  found: FoundTable,
): readonly string[] | undefined {
  if (wanted.mode !== "append" || wanted.usedKey?.length !== 0) return;
  const copied = pairingOf(wanted, found).parts
    .filter((it) => it.isOwn && it.wanted).map((it) => it.found);
  if (!copied.some(({ kind }) => kind === "unique index")) return;
  return copied.find(({ kind }) => kind === "primary key")?.columns;
}

export function stepsAfter(
  wanted: WantedTable,
  found: FoundTable,
): readonly UpkeepStep[] {
  const { columns, missing } = pairingOf(wanted, found);
  const isReplaced = wanted.mode === "replace";
  const takesKey = isReplaced && !wanted.usedKey &&
    !found.parts.some(({ kind }) => kind === "primary key");
  const names = new Set(found.columns.map(({ name }) => name));
  const steps: UpkeepStep[] = [];
  for (const pair of isReplaced ? columns : []) {
    const column = pair.found;
    if (!pair.wanted) steps.push({ kind: "drop column", column });
    else if (isStale(pair)) {
      steps.push({ kind: "retype", column, types: [pair.wanted.type!] });
    }
  }
  for (const { part, wasRefused } of missing) {
    const isBuilt = part.kind === "primary key" ? takesKey : part.rule;
    if (isBuilt && part.columns.every((name) => names.has(name))) {
      steps.push({ kind: "add", part, wasRefused });
    }
  }
  return steps;
}

/** True for a chosen column of numbers whose source has texts too. With its declared type, it holds both as they are. */
function wouldBecomeText(
  { found, wanted }: ColumnPair,
  { hasStrictTypes, textType }: Types,
): boolean {
  if (hasStrictTypes || !wanted?.type || wanted.type.chosen) return false;
  return found.mark === "chosen" && found.type !== textType &&
    !wanted.source.type;
}

/** True if the source has changed the type since the column got its own. */
function isStale({ found, wanted, origin }: ColumnPair): boolean {
  if (!wanted?.type) return false;
  const { sql } = wanted.type;
  if (found.mark === "copied") {
    return !found.comment.includes(copiedComment(sql));
  }
  if (origin) return origin !== originOf(wanted.source.shown);
  return found.mark === "lost" && found.type !== sql &&
    commonType(found.type, sql) === sql;
}

/** The types that hold the new values, and may hold the stored ones. Empty if the column holds both already. */
function holdingTypes(
  { type }: FoundColumn,
  wanted: ColumnType,
  { textType, hasStrictTypes }: Types,
): readonly ColumnType[] {
  const common = hasStrictTypes && commonType(type, wanted.sql);
  if (!common) return [wanted, { sql: textType }];
  if (common === wanted.sql) return [{ ...wanted, isWider: true }];
  return common === type
    ? []
    : [{ sql: common, isWider: true }, { sql: textType }];
}

function partStep(
  { found: part, wanted, isOwn }: PartPair,
  { parts, hasInventory, columns: ownColumns }: Pairing,
  { mode, usedKey }: WantedTable,
  changing: ReadonlySet<string>,
): UpkeepStep | undefined {
  const { kind, columns } = part;
  const primary = parts.find(({ found }) => found.kind === "primary key");
  const isInKey = primary?.found.columns.includes(columns[0]!);
  if (!isOwn) {
    const mayBeCopied = kind === "not null"
      ? !isInKey && ownColumns.some(({ found }) => found.name === columns[0])
      : kind === "unique index" || kind === "foreign key";
    const isUnknown = !hasInventory && !wanted && mayBeCopied &&
      !isSame(columns, usedKey);
    return isUnknown ? { kind: "keep unknown", part } : undefined;
  }
  const losesKey = primary?.isOwn && !primary.wanted && !usedKey;
  if (kind === "not null" && isInKey && !losesKey) return undefined;
  if (kind === "primary key" && usedKey) {
    return wanted || usedKey.length > 0
      ? undefined
      : { kind: "keep key", part };
  }
  const findsRows = isSame(columns, usedKey) ||
    usedKey?.length === 0 && !primary;
  if (kind === "unique index" && findsRows) return undefined;
  if (!wanted) return { kind: "drop", part };

  const rule = part.key ?? wanted.rule;
  if (!rule) return undefined;
  const blocksChange = kind === "counter"
    ? losesKey
    : (kind === "default" || kind === "foreign key") &&
      columns.some((name) => changing.has(name));
  if (blocksChange) return { kind: "lift", part, rule, waits: false };
  const waits = mode === "update";
  if (wanted.mayRefuse) return { kind: "lift", part, rule, waits };
  // Two rows can exchange their values, or a new row can take that of a deleted one.
  // But without a primary key, only this index keeps a repeated append from doubling the rows.
  return kind === "unique index" && (waits || mode === "append" && primary)
    ? { kind: "lift", part, rule: { ...rule, name: part.name }, waits: true }
    : undefined;
}

function isSame(
  some: readonly string[],
  others: readonly string[] = [],
): boolean {
  return new Set(some).symmetricDifference(new Set(others)).size === 0;
}
