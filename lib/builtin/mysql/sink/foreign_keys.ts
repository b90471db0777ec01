/** Checks foreign keys after the last row. The server checks each row at once, so tables could not refer to each other. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { type Connection, quoted } from "../connection.ts";
import { referringTables, type TablePlace } from "./renames.ts";

/** Checks the other tables that refer to these. */
export async function checkChildren(
  connection: Connection,
  parents: readonly TablePlace[],
): Promise<void> {
  for (const parent of parents) {
    for (const child of await referringTables(connection, parent, parents)) {
      await checkForeignKeys(connection, child);
    }
  }
}

/** Throws Aborted if a row of the table refers to a missing row. */
export async function checkForeignKeys(
  connection: Connection,
  { database, name }: TablePlace,
): Promise<void> {
  const parts = await connection.lists<
    [key: string, schema: string, table: string, own: string, other: string]
  >(
    `select constraint_name, referenced_table_schema, referenced_table_name, column_name, referenced_column_name
      from information_schema.key_column_usage
      where table_schema = ? and table_name = ? and referenced_table_name is not null`,
    [database, name],
  );
  for (const [key, columns] of Map.groupBy(parts, ([key]) => key)) {
    const [, schema, table] = columns[0]!;
    const child = quoted(database, name), parent = quoted(schema, table);
    const own = columns.map(([, , , own]) => quoted("child", own));
    const others = columns.map(([, , , , other]) => quoted("parent", other));
    const orphans = await connection.query(
      `select 1 from ${child} as child where ${
        own.map((it) => `${it} is not null`).join(" and ")
      } and not exists (select 1 from ${parent} as parent where (${others}) = (${own})) limit 1`,
    );
    if (orphans.length === 0) continue;
    throw new ConveyorError(
      Code.Aborted,
      `New rows of ${child} refer to rows that ${parent} lacks, by the foreign key ${
        quoted(key)
      }. Correct the input, or replace both tables in one run`,
    );
  }
}
