/** A table of a snapshot with its definition, and what the sink has made of it. All writers of the table share it. */
import type { DataType } from "../../table/data_type.ts";
import type { TableName } from "../../connector/contract.ts";
import type {
  DefinedColumn,
  TableDefinition,
} from "../../connector/table_definition.ts";
import type { NewColumn } from "../table_change.ts";

export interface CopiedTable extends TableName {
  readonly definition: TableDefinition;
  /** Set once the sink creates the table: the columns that get another type than at the source, in words. */
  retyped?: readonly string[];
}

/** The type that a database has for a column of the source. */
export interface Declared {
  /** If it is absent, the values decide, and the sink can widen the column. */
  readonly sql?: string | undefined;
  /** True if the column takes other values than at the source, or computes in another way. */
  readonly isLoose?: boolean | undefined;
}

/** Gives the columns of a new table their declared types. Without `declared`, the server has refused these. */
export function withDeclared(
  copied: CopiedTable,
  added: readonly NewColumn[],
  declared: readonly Declared[] | undefined,
  typeName: (type: DataType) => string,
): readonly NewColumn[] {
  const { columns } = copied.definition, retyped: string[] = [];
  copied.retyped = retyped;
  return added.map((column) => {
    const { name, field } = column;
    const n = columns.findIndex((each) => each.name === field);
    if (n < 0) return column;
    const { sql, isLoose } = declared?.[n] ?? { isLoose: true };
    const { shown }: DefinedColumn = columns[n]!;
    const now = sql ?? (typeName(column.type) || "no type");
    if (isLoose && now !== shown) {
      retyped.push(
        `${copied.name}.${field} (${shown} to ${
          now.replace(/ character set .*/, "")
        })`,
      );
    }
    return sql
      ? { name, field, type: { kind: "null" }, declared: sql }
      : column;
  });
}
