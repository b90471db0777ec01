/** The settings of a transaction that reads, and the results of its small statements. */
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { writeCell } from "../changes/row_json.ts";
import { sqlNull } from "../wire/pgoutput.ts";
import { readRow } from "./result_rows.ts";
import type { ResultStream } from "./result_stream.ts";

/** TimeZone and the order of DateStyle stay, because they decide what the user's query means. */
const settings = {
  DateStyle: "'ISO'",
  IntervalStyle: "'iso_8601'",
  bytea_output: "'hex'",
  extra_float_digits: "'3'",
  // The server would end each pass at the same text that is not UTF-8.
  client_encoding:
    "case getdatabaseencoding() when 'SQL_ASCII' then 'SQL_ASCII' else 'UTF8' end",
  // A slow sink can hold a statement for any time.
  statement_timeout: "'0'",
  idle_in_transaction_session_timeout: "'0'",
  transaction_timeout: "'0'",
  // An interrupted pass recognises the rows that it has sent only if they come in the same order.
  synchronize_seqscans: "'off'",
  max_parallel_workers_per_gather: "'0'",
  // Otherwise each range would scan its whole table.
  enable_tidscan: "'on'",
  // The server ends a long statement whose client is gone. Other systems refuse the setting.
  client_connection_check_interval:
    "case when version() ~ 'linux' then '2s' else '0' end",
};

/** Gives the process of the server, the database, and whether the user may identify the server. */
export const setUp = `select pg_backend_pid(), current_database(),
    has_function_privilege('pg_control_system()', 'execute'), count(set_config(name, value, true))
  from (values ${
    Object.entries(settings).map(([name, value]) => `('${name}', ${value})`)
  }) as s (name, value)
  where current_setting(name, true) is not null`;

const decoder = new TextDecoder();

/** The values of the only row of the next result as JSON, if it has one. */
export async function nextRow(
  stream: ResultStream,
): Promise<(string | undefined)[]> {
  let values: (string | undefined)[] = [];
  const take = (view: DataView, at: number): void => {
    const tuple = readRow(view, at, new Int32Array(stream.columns.length));
    values = stream.columns.map(({ type }, n) => {
      if (tuple[n] === sqlNull) return undefined;
      const out = new ByteWriter();
      writeCell(out, type, view, tuple[n]!);
      return decoder.decode(out.written);
    });
  };
  while (await stream.read(take));
  return values;
}

/** Sends the statements together, and returns the row of each. */
export async function rowsOf(
  stream: ResultStream,
  statements: readonly string[],
): Promise<(string | undefined)[][]> {
  await stream.send(...statements);
  return await Array.fromAsync(statements, () => nextRow(stream));
}
