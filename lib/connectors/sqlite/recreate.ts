/** SQLite cannot change the type of a column, so the rows move to a new table with the same indexes and triggers. */
import { identifier, namesOf } from "../shared/sql/clauses.ts";
import type { Database } from "./database.ts";
import { masked } from "./replace/draft_sql.ts";
import { readCatalog } from "./table.ts";

const narrowTable = "_conveyor_narrow";

/**
 * `creation` makes the new table, and `conversions` has the new value of each changed column. It needs a
 * transaction with `legacy_alter_table`, so that views keep the name of the table.
 */
export function recreate(
  database: Database,
  table: string,
  creation: string,
  conversions: ReadonlyMap<string, string>,
): void {
  const { name, columns, names } = readCatalog(database, table)!;
  const dependents = dependentsOf(database, table);
  const rowId = ["rowid", "_rowid_", "oid"]
    .filter((id) => !names.some((each) => each.toLowerCase() === id))
    .slice(0, 1);
  const values = columns.map((column) =>
    conversions.get(column.name) ?? identifier(column.name)
  );
  const keepsCounter = /\bautoincrement\b/i.test(masked(creation));
  const counterSql = [
    `update sqlite_sequence set seq = max(seq, coalesce((select seq from sqlite_sequence where name = '${narrowTable}'), 0))
      where name = '${table.replaceAll("'", "''")}' collate nocase`,
  ];
  for (
    const statement of [
      `alter table ${name} rename to ${narrowTable}`,
      creation,
      `insert into ${name} (${[...rowId, ...namesOf(columns)]})
        select ${[...rowId, ...values]} from ${narrowTable}`,
      ...keepsCounter ? counterSql : [],
      `drop table ${narrowTable}`,
      ...dependents.map(({ sql }) => sql),
    ]
  ) database.run(statement);
}

/** The indexes and triggers of a table. */
export function dependentsOf(
  database: Database,
  table: string,
): readonly Readonly<Record<"type" | "name" | "sql", string>>[] {
  return database.all(
    `select type, name, sql from sqlite_schema where tbl_name = ? collate nocase
      and type in ('index', 'trigger') and sql is not null`,
    table,
  );
}
