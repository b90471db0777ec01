/** Checks foreign keys after the last row. The server checks each row at once, so tables could not refer to each other. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { TableOptions } from "../../shared/sql/options.ts";
import { tableMisfit } from "../../shared/sql/table.ts";
import { isOwnTable } from "../../shared/sql/upkeep/pairing.ts";
import { type Connection, quoted } from "../connection.ts";
import type { SinkOptions } from "../definition.ts";
import { MySqlEditor } from "./editor.ts";
import { placeOf, referringTables, type TablePlace } from "./renames.ts";

/** Throws FailedPrecondition if another table refers to this one. The check before a run cannot know yet if the source sends definitions. */
export async function refuseChildren(
  connection: Connection,
  options: SinkOptions & TableOptions,
  all: readonly SinkOptions[],
  mayBeCopy: boolean,
): Promise<void> {
  const others = await referringTables(
    connection,
    placeOf(options),
    all.length > 1 || options.copied ? all.map(placeOf) : [],
  );
  const editor = new MySqlEditor(connection, options);
  for (const { database, name } of others) {
    // The key of a copied table is lifted, or checked in the swap.
    const child = mayBeCopy && await editor.find(quoted(database, name));
    if (child && isOwnTable(child)) continue;
    throw tableMisfit(
      options,
      `"replace" needs a table that no foreign key refers to, and ${
        quoted(name)
      } does`,
    );
  }
}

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
