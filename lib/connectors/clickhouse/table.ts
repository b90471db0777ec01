/** Describes the table of a `clickhouse` sink, and checks the options against it. */
import { Code, ConveyorError } from "../../base/errors.ts";
import { unknownName } from "../shared/contract/option.ts";
import type { ClickHouseOptions } from "./definition.ts";
import type { ClickHouse } from "./server.ts";
import type { Dialect } from "./value_checks.ts";
import { WrongTarget } from "../shared/placeholders/wrong_target.ts";

export interface Table {
  /** With its database, in quotes. */
  readonly name: string;
  readonly engine: string;
  /** The materialized views that read the table. */
  readonly views: readonly string[];
  readonly columns: readonly Column[];
}

export interface Column {
  readonly name: string;
  readonly type: string;
  readonly isKey: number;
  /** Empty if the column has no default. */
  readonly defaultSql: string;
  /** 1 if the server computes the column, and takes no value for it. */
  readonly isComputed: number;
}

/** Throws FailedPrecondition if the table or a column of the options is missing. */
export async function describeTable(
  server: ClickHouse,
  { database, table, columns: fields, id_column: idColumn }: ClickHouseOptions,
): Promise<Table> {
  const name = `"${database}.${table}"`;
  const [found] = await server.select<Pick<Table, "engine" | "views">>(
    "SELECT engine, dependencies_table AS views FROM system.tables " +
      "WHERE database = {database:String} AND name = {table:String}",
  );
  if (found === undefined) throw await absence(server, name);
  const columns = await server.select<Column>(
    "SELECT name, type, is_in_sorting_key AS isKey, default_expression AS defaultSql, " +
      "default_kind IN ('MATERIALIZED', 'ALIAS') AS isComputed FROM system.columns " +
      "WHERE database = {database:String} AND table = {table:String}",
  );
  const known = columns.map(({ name }) => name);
  for (const column of [...fields?.keys() ?? [], idColumn]) {
    if (column === undefined || known.includes(column)) continue;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `"${column}" ${unknownName(`a column of ${name}`, column, known)}`,
    );
  }
  return { ...found, name, columns };
}

/** `system.tables` also hides a table to which the user has no right. `EXISTS` then throws ACCESS_DENIED. */
async function absence(server: ClickHouse, name: string): Promise<Error> {
  const [answer] = await server.select<{ result: number }>(
    "EXISTS TABLE {database:Identifier}.{table:Identifier}",
  );
  return answer?.result === 0
    ? new WrongTarget(`The table ${name} does not exist`)
    : new ConveyorError(
      Code.Unavailable,
      `The server does not list the table ${name} yet`,
    );
}

/** Undefined if the engine keeps no rows, or has rows that a repeat would replace. */
export async function hasLastingRows(
  server: ClickHouse,
  { engine }: Table,
): Promise<boolean | undefined> {
  if (!/MergeTree|Log|Memory|Distributed/.test(engine)) return undefined;
  const rows = await server.select(
    "SELECT 1 FROM {database:Identifier}.{table:Identifier} LIMIT 1",
  );
  if (rows.length === 0) return false;
  return engine.includes("Replacing") ? undefined : true;
}

/** Throws FailedPrecondition if the options give a value to a column that the server computes. */
export function requireWritable(
  { name, columns }: Table,
  { columns: fields, id_column: idColumn }: ClickHouseOptions,
): void {
  const computed = columns.find(({ name, isComputed }) =>
    isComputed && (fields?.has(name) || name === idColumn)
  );
  if (computed === undefined) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `The server computes the column "${computed.name}" of ${name}, and takes no value for it: remove it from the options`,
  );
}

export async function dialectOf(
  server: ClickHouse,
  { settings }: ClickHouseOptions,
): Promise<Dialect> {
  // A server without this setting always reads ticks.
  const [found] = await server.select<Record<string, number | null>>(
    "SELECT 'input_format_read_datetime_number_as_raw_value' IN " +
      "(SELECT name FROM system.settings WHERE value = '0') AS readsSeconds, " +
      "toYear(toDate32OrNull('9999-01-02')) AS date, " +
      "toYear(toDateTime64OrNull('9999-01-02 00:00:00', 3)) AS time",
  );
  return {
    guessesDates: settings.has("date_time_input_format"),
    readsTicks: !found?.["readsSeconds"],
    hasWideDate32: found?.["date"] === 9999,
    hasWideDateTime64: found?.["time"] === 9999,
  };
}

/** True if the halves of an insert that failed in a view add no row twice. */
export function survivesHalving({ engine, views }: Table): boolean {
  return views.length === 1 &&
    (engine === "Null" || engine.includes("Replacing"));
}

export function warningsOf(
  table: Table,
  untriedViews: readonly string[],
  idColumn?: string,
): readonly string[] {
  const { name, engine, columns } = table;
  const warnings: string[] = [];
  if (engine === "Null" && table.views.length === 0) {
    warnings.push(
      `The table ${name} has the engine Null and no materialized view, so it drops all rows`,
    );
  } else if (engine === "Buffer" || engine === "Memory") {
    warnings.push(
      `The table ${name} has the engine ${engine}, so a crash of the server loses rows after their ack: ` +
        "use ReplacingMergeTree with an id in ORDER BY",
    );
  } else if (!engine.includes("Replacing")) {
    warnings.push(
      `The table ${name} has the engine ${engine}, so a crash can repeat rows: ` +
        "use ReplacingMergeTree with an id in ORDER BY",
    );
  } else if (columns.some(({ name, isKey }) => name === idColumn && !isKey)) {
    warnings.push(
      `The column "${idColumn}" is not in the ORDER BY of ${name}, so rows with different ids can replace each other`,
    );
  }
  if (untriedViews.length > 0) {
    warnings.push(
      `The sink cannot try the materialized views ${
        untriedViews.join(", ")
      } of ${name} before an insert. If one fails at a row, all rows of that insert become dead letters: ` +
        "grant CREATE TEMPORARY TABLE, and SELECT on what they read, or use functions that cannot fail in views, such as toUInt32OrNull",
    );
  }
  return warnings;
}
