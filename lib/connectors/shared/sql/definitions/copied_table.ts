/** A table of a snapshot with its planned definition, and what the sink has made of it. All writers of the table share it. */
import type { Log } from "../../../../base/log.ts";
import { type DataType, unknownType } from "../../column_types/data_type.ts";
import {
  type GivenTypes,
  otherColumns,
} from "../../formats/cells/given_types.ts";
import type { TableName } from "../../contract/contract.ts";
import { digest } from "../../contract/digest.ts";
import type { TableDefinition } from "../../contract/table_definition.ts";
import type { NewColumn } from "../table_change.ts";
import type { PlannedTable } from "./plan.ts";

export interface CopiedTable extends TableName {
  readonly definition: PlannedTable;
  /** Set if an earlier copy has created the table, so that `Upkeep` looks after it. */
  isFollowed?: boolean;
  /** The columns of that table which the source has dropped since. */
  lostColumns?: readonly string[];
  /** The columns of that table whose types a draft must keep. */
  keptTypes?: readonly string[];
  /** While it is set, `on_conflict: nothing` skips rows only by this key, and other unique indexes refuse them. */
  skippingKey?: readonly string[] | undefined;
  /** Set once the sink creates the table. */
  created?: {
    /** The columns that get another type than at the source, in words. */
    readonly retyped: readonly string[];
    /** The name of a column at the target. */
    readonly nameOf: (column: string) => string;
  };
}

/** The type that a database has for a column of the source. */
export interface Declared {
  /** If it is absent, the values decide, and the sink can widen the column. */
  readonly sql?: string | undefined;
  /** True if the column takes other values than at the source, or computes in another way. */
  readonly isLoose?: boolean | undefined;
}

/** Tables store this start of a comment, so it never changes. */
export const copiedMark = "Conveyor copied this type";

/** The comment of a column with a declared type. Servers respell a type, so the digest shows a change at the source. */
export function copiedComment(sql: string): string {
  return `${copiedMark}, and a replace changes it with the source (${
    digest([sql]).slice(0, 8)
  })`;
}

/** The copied columns whose source has another type now. Without `sql`, the values decide. */
export async function changedAtSource<
  C extends { readonly name: string; readonly comment: string },
>(
  copied: CopiedTable | undefined,
  columns: readonly C[],
  declare: (definition: PlannedTable) => Promise<readonly Declared[]>,
): Promise<readonly (C & Declared)[]> {
  const marked = columns.filter(({ name, comment }) =>
    comment.includes(copiedMark) && !copied?.keptTypes?.includes(name)
  );
  if (!copied || marked.length === 0) return [];
  const declared = await declare(copied.definition);
  return copied.definition.columns.flatMap(({ name }, n) => {
    const column = marked.find((it) => it.name === name),
      { sql } = declared[n]!;
    return !column || sql && column.comment.includes(copiedComment(sql))
      ? []
      : [{ ...column, sql }];
  });
}

export function reportFollowed(
  log: Log,
  table: string,
  { name, sql }: { readonly name: string } & Declared,
): void {
  log.warn("Column gets another type, because that of its source has changed", {
    table,
    column: name,
    type: sql ? withoutCollation(sql) : "by its values",
  });
}

/** Gives the columns of a new table their declared types. With `isRefused`, the server has refused these. */
export function withDeclared(
  copied: CopiedTable,
  added: readonly NewColumn[],
  declared: readonly Declared[],
  isRefused: boolean,
  typeName: (type: DataType) => string,
): readonly NewColumn[] {
  const { columns } = copied.definition, retyped: string[] = [];
  const names = new Map(added.map(({ field, name }) => [field, name]));
  copied.created = { retyped, nameOf: (field) => names.get(field) ?? field };
  return added.map((column) => {
    const { name, field } = column;
    const n = columns.findIndex((each) => each.name === field);
    if (n < 0) return column;
    const { shown } = columns[n]!, { sql: wanted, isLoose } = declared[n]!;
    const sql = isRefused ? undefined : wanted;
    const now = withoutCollation(sql ?? typeName(column.type));
    if (isLoose || sql !== wanted && now !== wanted) {
      retyped.push(`${copied.name}.${field} (${shown} to ${now || "no type"})`);
    }
    return sql ? { name, field, type: unknownType, declared: sql } : column;
  });
}

function withoutCollation(sql: string): string {
  return sql.replace(/ (character set|collate) .*/, "");
}

/** A column whose type the option `types` decides does not get its declared type. */
export function underTypes(
  definition: TableDefinition,
  types: GivenTypes | undefined,
): TableDefinition {
  const columns = definition.columns.map((column) =>
    types?.has(column.name) || types?.get(otherColumns)?.type
      ? {
        ...column,
        own: undefined,
        type: undefined,
        types: [],
        isLoose: false,
      }
      : column
  );
  return { ...definition, columns };
}
