/**
 * Decides how the table of an earlier copy changes. Before the rows, it only gets looser. After them, it gets what is
 * new at its origin. Only a part in its inventory is ever dropped.
 *
 *   found:    rate numeric(10,2) not null, an index on (rate), the user's index on (id, rate)
 *   wanted:   rate numeric(10,4), an index on (day)
 *   replace:  drop the NOT NULL and the copied index, retype rate, write the rows, add the new index
 *   update:   retype rate, write the rows, add the new index. The NOT NULL is lifted if the table refuses a row,
 *             and returns if the rows allow it.
 */
import { shortName } from "../../column_types/postgres_types.ts";
import { copiedComment } from "../definitions/copied_table.ts";
import {
  canChangeValues,
  commonType,
  holdsValues,
  valueTestOf,
} from "./common_type.ts";
import {
  type ColumnType,
  type FoundColumn,
  type FoundPart,
  type FoundTable,
  keyColumns,
  partKinds,
  type TableEditor,
} from "./editor.ts";
import { originOf } from "./inventory.ts";
import {
  type ColumnPair,
  isOtherDefault,
  isRenamedOrigin,
  type Pairing,
  pairingOf,
  type PartPair,
  placeOf,
} from "./pairing.ts";
import type { WantedPart, WantedTable } from "./wanted_table.ts";

export type UpkeepStep =
  /** With `waits`, the part stays until the rows are written, or until it may have refused one. */
  | {
    readonly kind: "drop";
    readonly part: FoundPart;
    readonly waits?: boolean;
  }
  | LiftStep
  | WatchStep
  /** The first type that the database accepts counts. Without types, the column changes with the rows. */
  | {
    readonly kind: "retype";
    readonly column: FoundColumn;
    readonly types: readonly ColumnType[];
    /** True if the old type could round or respell a new value, so no row may come before the change. */
    readonly isRequired?: boolean;
    /** True if the run may have written rows before the change. */
    readonly isLate?: boolean;
  }
  | { readonly kind: "drop column"; readonly column: FoundColumn }
  /** With `wasRefused`, an earlier run has told the user. */
  | {
    readonly kind: "add";
    readonly part: WantedPart;
    readonly wasRefused: boolean;
  }
  /** The part is not added, because the origin has another name now. */
  | { readonly kind: "renamed"; readonly part: WantedPart }
  /** The source lacks the part, but it may be the user's, or the run finds rows by it. */
  | { readonly kind: "keep unknown" | "keep key"; readonly part: FoundPart };

/** Drops a part until the rows are written. */
export interface LiftStep {
  readonly kind: "lift";
  readonly part: FoundPart;
  /** True if the source lacks the part, so the foreign keys that need it must give way too. */
  readonly isLost?: boolean;
  /** True if the step waits until the table refuses a row. */
  readonly waits: boolean;
}

/** Another source declares a wider type, as a view does for a sum. The column stays while it holds the values. */
export interface WatchStep {
  readonly kind: "watch";
  readonly column: FoundColumn;
  readonly field: string;
  readonly holds: (value: string) => boolean;
}

type Types = Pick<TableEditor, "textType" | "swapsTypes" | "hasStrictTypes">;

/** The parts that some types do not allow. MySQL has no whole index of a `text`, for example. */
const typedKinds: readonly FoundPart["kind"][] = [
  "index",
  "unique index",
  "default",
  "counter",
];

/** `outgrown` names the watched columns that cannot hold a value. */
export function stepsBefore(
  wanted: WantedTable,
  found: FoundTable,
  types: Types,
  outgrown: readonly string[] = [],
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
    if (!isStale(pair) || keepsType(pair, pairing)) continue;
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
    // If only the old rows refuse the type, the draft of a replace still gets it.
    const hasOtherWay = wanted.mode === "replace" && !column.isInView &&
      !holding[0]?.isWider;
    // The sink checks each value of a chosen column.
    const isRequired = !hasOtherWay && column.mark !== "chosen" &&
      canChangeValues(column.type, pair.wanted!.type!.sql);
    const isLate = outgrown.includes(column.name);
    // A required change stops the run if it fails, and the user must then be able to run again.
    const canWait = !isLate && !(isRequired && wanted.mayDoubleRows);
    if (!pairing.isOrigin && !followsRows && canWait) {
      const holds = watchedTest(pair, found, types) ?? (() => false);
      const field = pair.wanted!.source.name;
      retypes.push({ kind: "watch", column, field, holds });
      continue;
    }
    changing.add(column.name);
    retypes.push({
      kind: "retype",
      column,
      types: holding,
      isRequired,
      isLate,
    });
  }
  return [
    ...pairing.parts.flatMap((it) =>
      partStep(it, pairing, wanted, changing) ?? []
    ),
    ...retypes,
  ];
}

/** Without a test, NULL still fits, and the first other value changes the type. */
function watchedTest(
  { found: column, wanted }: ColumnPair,
  table: FoundTable,
  { hasStrictTypes }: Types,
): WatchStep["holds"] | undefined {
  if (!hasStrictTypes || column.mark !== "copied") return undefined;
  const isKey = keyColumns(table).includes(column.name);
  return valueTestOf(column.type, wanted!.type!.sql, isKey);
}

/**
 * `on_conflict: nothing` without `key` skips a row for any unique index. But a copied index must refuse a new row, so
 * that it is lifted. Until then, only the copied primary key skips rows.
 */
export function skippingKeyOf(
  wanted: WantedTable,
  found: FoundTable,
): readonly string[] | undefined {
  if (wanted.mode !== "append" || wanted.usedKey?.length !== 0) return;
  const copied = pairingOf(wanted, found).parts
    .filter((it) => it.isOwn).map((it) => it.found);
  if (!copied.some(({ kind }) => kind === "unique index")) return;
  return copied.find(({ kind }) => kind === "primary key")?.columns;
}

export function stepsAfter(
  wanted: WantedTable,
  found: FoundTable,
): readonly UpkeepStep[] {
  const pairing = pairingOf(wanted, found);
  const { columns, missing, isOrigin } = pairing;
  if (!isOrigin) {
    if (!isRenamedOrigin(wanted, found, pairing)) return [];
    return missing.filter((it) => it.part.rule && !it.wasRefused)
      .map(({ part }) => ({ kind: "renamed", part }));
  }
  const isReplaced = wanted.mode === "replace";
  const takesKey = isReplaced && !wanted.usedKey &&
    !found.parts.some(({ kind }) => kind === "primary key");
  const names = new Set(found.columns.map(({ name }) => name));
  const steps: UpkeepStep[] = [];
  for (const pair of isReplaced ? columns : []) {
    const column = pair.found;
    if (!pair.wanted) steps.push({ kind: "drop column", column });
    else if (isStale(pair) && !keepsType(pair, pairing)) {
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

export function isWaiting(step: UpkeepStep): boolean {
  return step.kind === "watch" || "waits" in step && !!step.waits;
}

/** A plain index can refuse a row too, if a value is too long for it. */
export function canRefuse(step: UpkeepStep): boolean {
  if (step.kind === "watch") return false;
  return step.kind !== "drop" || step.part.kind !== "default";
}

export function rankOf(step: UpkeepStep): number {
  return "part" in step ? partKinds.indexOf(step.part.kind) : partKinds.length;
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

/** True if the column holds the source's values, and has its type from the user or from another source. */
export function keepsType(
  { found, wanted }: ColumnPair,
  { isOrigin }: Pairing,
): boolean {
  const { type, mark, comment } = found;
  const sql = wanted?.type?.sql;
  if (!sql || sql === type) return false;
  const spellings = [
    type,
    shortName(type),
    type.replace(/ character set \w+/, ""),
  ];
  const isEdited = mark === "copied" &&
    !spellings.some((it) => comment.includes(copiedComment(it)));
  return holdsValues(type, sql) && (isEdited || !isOrigin);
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
  { parts, missing, hasInventory, isOrigin, columns: ownColumns }: Pairing,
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
    const isUnknown = isOrigin && !hasInventory && !wanted && mayBeCopied &&
      !isSame(columns, usedKey);
    return isUnknown ? { kind: "keep unknown", part } : undefined;
  }
  const losesKey = isOrigin && primary?.isOwn && !primary.wanted && !usedKey;
  if (kind === "not null" && isInKey && !losesKey) return undefined;
  if (kind === "primary key" && !losesKey) {
    const mayMerge = isOrigin && !wanted && usedKey?.length === 0;
    return mayMerge ? { kind: "keep key", part } : undefined;
  }
  const findsRows = isSame(columns, usedKey) ||
    usedKey?.length === 0 && !primary;
  if (kind === "unique index" && findsRows) return undefined;
  const waits = mode !== "replace";
  const blocksType = columns.some((name) => changing.has(name));
  if (!wanted && isOrigin) {
    const hasNewForm = missing.some(({ part: it }) =>
      it.rule &&
      (it.name ? it.name === part.name : placeOf(it) === placeOf(part))
    );
    // Each new row lacks a lost column, so these rules would refuse it or invent a value.
    const needsValue =
      (kind === "default" || kind === "not null" && !isInKey) &&
      ownColumns.some((it) => !it.wanted && it.found.name === columns[0]);
    if (!waits || needsValue) return { kind: "drop", part };
    // Without `key`, the old form could skip a row, which is no refusal.
    const maySkip = kind === "unique index" && usedKey?.length === 0;
    if (hasNewForm) {
      return { kind: "drop", part, waits: !blocksType && !maySkip };
    }
    if (blocksType && typedKinds.includes(kind)) return { kind: "drop", part };
  }

  const rule = part.rule ?? wanted?.rule;
  const lift = {
    kind: "lift",
    part: { ...part, rule },
    waits,
    isLost: !wanted,
  } as const;
  switch (kind) {
    case "default":
      return blocksType && wanted && !isOtherDefault(part, wanted)
        ? { ...lift, waits: false }
        : undefined;
    case "foreign key":
      if (blocksType) return { ...lift, waits: false };
      return !wanted || wanted.mayRefuse ? lift : undefined;
    case "unique index":
      // Two rows can exchange their values, or a new row can take that of a deleted one.
      // But without a primary key, only this index keeps a repeated append from doubling the rows.
      if (mode === "append") {
        return primary || isOrigin && !wanted ? lift : undefined;
      }
      return waits || !wanted ? lift : undefined;
    case "counter":
      return losesKey ? lift : undefined;
    case "index":
      return isOrigin && !wanted ? lift : undefined;
    default:
      return wanted ? undefined : lift;
  }
}

function isSame(
  some: readonly string[],
  others: readonly string[] = [],
): boolean {
  return new Set(some).symmetricDifference(new Set(others)).size === 0;
}
