// Pure: no I/O, no clock, no randomness.
/**
 * Decides what a source's table becomes in another database, and what it loses. `copy` builds the plan, a mirror
 * builds its columns, and `cutover` builds what the target lacks of it.
 *
 *   source:   code varchar(20) not null comment 'SKU', body text, key a (code(5)), key b (body(9))
 *   columns:  code has its length, but is a plain text in a mirror
 *   rules:    NOT NULL of code; the index a of the whole code; the index b of the start of body
 *   losses:   b serves no search for a whole body; for `copy`, also the comment of code
 *
 * Two steps follow, because they need the target: names (`columnName`, `ruleName`), and foreign keys (`planKeys`).
 */
import type {
  DefinedColumn,
  Index,
  IndexPart,
  LeftOutKind,
  TableDefinition,
} from "../../contract/table_definition.ts";
import {
  nameOfType,
  typeNamed,
  withSize,
} from "../../column_types/postgres_types.ts";
import type { ColumnPurpose, Purpose } from "./purposes.ts";
import type { ColumnRule, IndexRule } from "./rules.ts";

/** Length of a text that is indexed whole, in place of its prefix. A longer text keeps the prefix. */
const wholeIndexCharsMax = 512;
/** The same for all texts of an index together. An entry of PostgreSQL holds 2,700 bytes, and a character has up to four. */
const indexEntryCharsMax = 640;

/** Its columns have their planned types. All names are those of the source. */
export interface PlannedTable extends Omit<TableDefinition, "leftOut"> {
  /** A counter comes last, because it can need an index. */
  readonly rules: readonly (ColumnRule | IndexRule)[];
  readonly losses: readonly (readonly [kind: LossKind, name: string])[];
}

/** "prefix" is an index that is cut only because its values can be long. "case" is a text in which "a" equals "A". */
export type LossKind = LeftOutKind | "prefix" | "case";

export function planTable(
  { leftOut, ...definition }: TableDefinition,
  purpose: Purpose,
): PlannedTable {
  const losses = leftOut.filter(([kind]) => !purpose.builds.includes(kind));
  const generated = lostNames({ losses }, "generated");
  const columns = definition.columns.map((column) => ({
    ...planColumn(column, purpose),
    isRequired: column.isRequired &&
      (purpose.requiresGenerated || !generated.includes(column.name)),
  }));
  const caseless = columns.filter((it) => it.ignoresCase);
  const indexes = definition.indexes
    .map((index) => planIndex(index, columns, purpose));
  const cut = indexes.filter(({ isPlain, isUnique, parts }) =>
    isPlain && !isUnique && parts.some((it) => it.isCut)
  );
  const of = (kind: ColumnRule["kind"], has: (it: DefinedColumn) => unknown) =>
    columns.filter(has).map((column) => ({ kind, name: column.name, column }));
  return {
    ...definition,
    columns,
    rules: [
      ...of("not null", (it) => it.isRequired),
      ...of("default", (it) => it.default),
      ...indexes,
      ...of("counter", (it) => it.next),
    ],
    losses: [
      ...losses,
      ...cut.map(({ name }) => ["prefix", name] as const),
      ...caseless.map(({ name }) => ["case", name] as const),
    ],
  };
}

type TypedColumn = Pick<DefinedColumn, "type" | "size" | "isCheckedJson">;

const durationTypes: Record<ColumnPurpose["duration"], string> = {
  interval: "interval",
  text: nameOfType({ kind: "string" }),
  clock: nameOfType({ kind: "time", form: "clock", digits: 6 }),
};

/** The column with its type in a database of another family. */
export function planColumn<Column extends TypedColumn>(
  column: Column,
  purpose: ColumnPurpose,
): Column {
  const { type, size, isCheckedJson } = column;
  if (!type) return column;
  if (isCheckedJson && purpose.checkedJson === "json") {
    return { ...column, type: nameOfType({ kind: "json" }) };
  }
  const plain = type === "interval" ? durationTypes[purpose.duration] : type;
  const isSized = size !== undefined && showsSize(plain, size, purpose);
  return { ...column, type: isSized ? withSize(plain, size) : plain };
}

function showsSize(
  name: string,
  size: number,
  { sized, showsFullDigits }: ColumnPurpose,
): boolean {
  const type = typeNamed(name);
  if (type.kind === "string") return sized.includes("text") && size > 0;
  return type.kind === "time" && sized.some((form) => form === type.form) &&
    (size < type.digits || showsFullDigits);
}

export function lostNames(
  { losses }: Pick<PlannedTable, "losses">,
  kind: LossKind,
): string[] {
  return losses.filter(([each]) => each === kind).map(([, name]) => name);
}

/** A query uses an index of `substr` only if it calls that function, so a short text is indexed whole. */
function planIndex(
  index: Index,
  columns: readonly DefinedColumn[],
  { boundsIndexEntry }: Purpose,
): IndexRule {
  const lengthOf = (part: IndexPart) =>
    columns.find(({ name }) => name === part.column)?.length;
  let entryChars = index.parts
    .reduce((sum, part) => sum + (part.prefix || lengthOf(part) || 0), 0);
  const parts = index.parts.map((part) => {
    if (part.prefix === 0) return part;
    const length = lengthOf(part) ?? Infinity;
    const grown = entryChars + length - part.prefix;
    const isCut = index.isUnique || length > wholeIndexCharsMax ||
      boundsIndexEntry && grown > indexEntryCharsMax;
    if (!isCut) entryChars = grown;
    return { ...part, isCut };
  });
  return { ...index, kind: "index", parts };
}
