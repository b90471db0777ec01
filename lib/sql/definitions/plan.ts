// Pure: no I/O, no clock, no randomness.
/**
 * Decides which rules a source's table gets in another database, and what it loses. `copy` builds the plan, and
 * `cutover` builds what the target lacks of it. All names are those of the source.
 *
 *   source:  code varchar(20) not null comment 'SKU', body text, key a (code(5)), key b (body(9))
 *   rules:   NOT NULL of code; the index a of the whole code; the index b of the start of body
 *   losses:  b serves no search for a whole body; for `copy`, also the comment of code
 */
import type {
  DefinedColumn,
  Index,
  IndexPart,
  LeftOutKind,
  TableDefinition,
} from "../../connector/table_definition.ts";
import { indexEntryCharsMax, wholeIndexCharsMax } from "../limits.ts";
import type { Purpose } from "./purposes.ts";
import type { ColumnRule, IndexRule } from "./rules.ts";

export interface PlannedTable {
  readonly columns: readonly DefinedColumn[];
  /** A counter comes last, because it can need an index. Foreign keys depend on other tables, and are not here. */
  readonly rules: readonly (ColumnRule | IndexRule)[];
  readonly losses: readonly (readonly [kind: LossKind, name: string])[];
}

/** "prefix" is an index that is cut only because its values can be long. */
export type LossKind = LeftOutKind | "prefix";

export function planTable(
  definition: TableDefinition,
  purpose: Purpose,
): PlannedTable {
  const losses = definition.leftOut
    .filter(([kind]) => !purpose.builds.includes(kind));
  const generated = lostNames({ losses }, "generated");
  const columns = definition.columns.map((column) =>
    !purpose.requiresGenerated && generated.includes(column.name)
      ? { ...column, isRequired: false }
      : column
  );
  const indexes = definition.indexes
    .map((index) => planIndex(index, columns, purpose));
  const cut = indexes.filter(({ isPlain, isUnique, parts }) =>
    isPlain && !isUnique && parts.some((it) => it.isCut)
  );
  const of = (kind: ColumnRule["kind"], has: (it: DefinedColumn) => unknown) =>
    columns.filter(has).map((column) => ({ kind, name: column.name, column }));
  return {
    columns,
    rules: [
      ...of("not null", (it) => it.isRequired),
      ...of("default", (it) => it.default),
      ...indexes,
      ...of("counter", (it) => it.next),
    ],
    losses: [...losses, ...cut.map(({ name }) => ["prefix", name] as const)],
  };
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
