/** Lists the tables of a server, and takes a snapshot of some. */
import type { TableName } from "../../shared/contract/contract.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import type { ListedTable } from "../../shared/sql/query/dialect.ts";
import { type Connection, quoted } from "../connection.ts";
import { columnsOf, type ResultColumn } from "./result_columns.ts";

const isOfUser =
  "table_schema not in ('mysql', 'sys', 'information_schema', 'performance_schema')";

export interface OpenTable extends TableName {
  readonly query: string;
  readonly columns: readonly ResultColumn[];
}

type Named = [string, string, ...string[]];

export async function listTables(
  connection: Connection,
): Promise<readonly ListedTable[]> {
  const tables = await connection.lists<Named>(
    `select table_schema, table_name, table_schema = database(), table_type in ('VIEW', 'SEQUENCE'),
      engine in (select engine from information_schema.engines where transactions = 'NO'), table_rows
    from information_schema.tables where ${isOfUser} order by 1, 2`,
  );
  const keyOf = await entriesIn(
    connection,
    "column_name from information_schema.statistics",
    "index_name = 'PRIMARY' order by seq_in_index",
  );
  const linksOf = await entriesIn(
    connection,
    "referenced_table_schema, referenced_table_name from information_schema.key_column_usage",
    "referenced_table_name is not null",
  );
  return tables.map(([schema, name, ...flags]) => {
    const [isVisible, isView, lacksSnapshot, rows] = flags.map(Number);
    return {
      ...{ schema, name, key: keyOf(schema, name).flat() },
      refersTo: linksOf(schema, name).map(([schema, name]) => ({
        schema,
        name,
      })),
      isVisible: !!isVisible,
      kind: isView ? "view" : "table",
      lacksSnapshot: !!lacksSnapshot,
      rows: rows || 0,
    };
  });
}

/** If a table is truncated or rebuilt after the snapshot, the server refuses to read it. */
export async function openTables(
  connection: Connection,
  tables: readonly ListedTable[],
): Promise<OpenTable[]> {
  const invisibleIn = await entriesIn(
    connection,
    "column_name from information_schema.columns",
    "extra like '%INVISIBLE%' order by ordinal_position",
  );
  await connection.query("set transaction isolation level repeatable read");
  await connection.query("start transaction with consistent snapshot");
  return await Array.fromAsync(tables, async ({ schema, name }) => {
    const list = ["*", ...invisibleIn(schema, name).map(([it]) => quoted(it))];
    const query = `(select ${list} from ${quoted(schema, name)})`;
    return { schema, name, query, columns: await columnsOf(connection, query) };
  });
}

/** The rows that a view of the catalog has for each table. */
export async function entriesIn(
  connection: Connection,
  selected: string,
  clauses: string,
): Promise<(schema: string, name: string) => Named[]> {
  const byTable = Map.groupBy(
    await connection.lists<Named>(
      `select table_schema, table_name, ${selected} where ${isOfUser} and ${clauses}`,
    ),
    ([schema, name]) => nameKey({ schema, name }),
  );
  return (schema, name) =>
    byTable.get(nameKey({ schema, name }))
      ?.map((row) => row.slice(2) as Named) ?? [];
}
