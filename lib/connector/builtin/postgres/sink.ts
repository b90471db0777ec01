/**
 * Writes each batch to a table in one transaction. If the server refuses a row, the sink writes the
 * batch in halves until that row fails alone.
 */
import { quote } from "../../../base/errors.ts";
import type { SinkDriver } from "../../record_contract.ts";
import { type SessionBatch, sessionSink } from "../session_sink.ts";
import { encodingFault } from "../write_encoded.ts";
import {
  connect,
  disconnect,
  rowFault,
  serverFault,
  serverOf,
  type Sql,
  withDatabase,
} from "./database.ts";
import { type Insert, insertsOf, type Row, rowOf } from "./inserts.ts";
import type { SinkOptions } from "./definition.ts";
import { readTable } from "./table.ts";

export const driver: SinkDriver<SinkOptions> = {
  check,
  open: async (options) => {
    await check(options);
    return sessionSink(serverOf(options), () => {
      const sql = connect(options);
      return {
        write: (batch) =>
          write(sql, options, batch).catch((error) => {
            throw serverFault(options, error);
          }),
        close: () => disconnect(sql),
      };
    });
  },
};

async function check(options: SinkOptions): Promise<readonly string[]> {
  const table = await withDatabase(options, (sql) => readTable(sql, options));
  return options.on_conflict === "error" || table.detectsRepeats ? [] : [
    `Table ${quote(options.table)} has no unique key for on_conflict, ` +
    "so a record that is sent again becomes a second row. " +
    "Add a primary key or a unique index on columns that the stage writes",
  ];
}

async function write(
  sql: Sql,
  options: SinkOptions,
  { records, settle, timeoutMs }: SessionBatch,
): Promise<void> {
  // A cached description would lose the values of a column that was just added.
  const table = await readTable(sql, options);
  const writeRows = async (rows: (Row & { at: number })[]): Promise<void> => {
    const inserts = insertsOf(rows, table, options);
    try {
      await commit(sql, inserts, timeoutMs);
      for (const { at } of rows) settle(at);
    } catch (error) {
      const refusal = await rowFault(error, () => convert(sql, inserts));
      if (!refusal) throw error;
      if (rows.length === 1) return settle(rows[0]!.at, refusal);
      await writeRows(rows.slice(0, rows.length >> 1));
      await writeRows(rows.slice(rows.length >> 1));
    }
  };
  const rows = records.flatMap((record, at) => {
    try {
      return { at, ...rowOf(record, table, options) };
    } catch (error) {
      settle(at, encodingFault(error));
      return [];
    }
  });
  if (rows.length > 0) await writeRows(rows);
}

async function convert(sql: Sql, inserts: readonly Insert[]): Promise<void> {
  for (const { conversion, parameter } of inserts) {
    await sql.unsafe(`select count(*) from (${conversion}) as converted`, [
      parameter,
    ]);
  }
}

/** The timeouts make the server release the locks of a sink that has lost its connection. */
async function commit(
  sql: Sql,
  inserts: readonly Insert[],
  timeoutMs: number,
): Promise<void> {
  await sql.begin((transaction) => [
    transaction`
      select set_config('statement_timeout', ${`${timeoutMs}`}, true),
        set_config('idle_in_transaction_session_timeout', ${`${timeoutMs}`}, true),
        case current_setting('synchronous_commit')
          when 'off' then set_config('synchronous_commit', 'on', true) end`,
    ...inserts.map(({ text, parameter }) =>
      transaction.unsafe(text, [parameter])
    ),
  ]);
}
