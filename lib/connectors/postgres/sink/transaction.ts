/** The transaction in which a sink writes rows to one table or to several. */
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import type {
  CommitCall,
  TablePart,
} from "../../shared/sql/shared_connections.ts";
import { TableChanged } from "../../shared/sql/table_keeper.ts";
import { type Queries, type Sql, textParameter } from "../database.ts";
import { postgresKeptBytesMax, postgresLockTimeoutMs } from "../limits.ts";
import type { BatchCopy } from "./copied_rows.ts";
import { argumentOf, type Parameter, statementsOf } from "./inserts.ts";
import { parametersOf } from "./parameters.ts";
import { drawsIds, moveSequences, movesOf } from "./sequences.ts";
import { type PostgresColumn, type Table, versionSql } from "./table.ts";

/** In a cluster, the server ends a sink's transaction after this idle time. The next owner of a paused router's records waits no longer. */
const postgresSharedIdleMs = 5_000;

type Query = ReturnType<Sql["unsafe"]>;

interface Part extends TablePart<PostgresColumn> {
  readonly oneRowEach?: boolean;
  readonly allRowsAreNew?: boolean;
}

/** The timeouts make the server release the locks of a sink that waits for a row, or has lost its connection. */
const openingSql = `
  select set_config('statement_timeout', $1, true), set_config('lock_timeout', $3, true),
    set_config('idle_in_transaction_session_timeout', $2, true),
    case current_setting('synchronous_commit')
      when 'off' then set_config('synchronous_commit', 'on', true) end`;

/** The memory for the parameters of each connection, which can serve many tables. */
const parameterBytes = new WeakMap<Sql, ByteWriter>();

/**
 * Resolves with the number of inserted rows. COMMIT has its own round trip, also behind a COPY, so a write
 * that was given up cannot commit beside its retry.
 * Throws `TableChanged` if the rows were made for another version of a table.
 */
export async function commit(
  client: Sql,
  parts: readonly Part[],
  call: CommitCall,
  copy?: BatchCopy,
): Promise<number> {
  // A client that is not reserved could reconnect, and then commit nothing without an error.
  using sql = await client.reserve();
  let added: number;
  try {
    const begin = openingOf(sql, call);
    const moves = copy ? [] : movesOf(parts);
    // A row without an id must not draw the id of another row.
    const movesFirst = moves.length > 0 && parts.some(drawsIds);
    if (movesFirst) {
      await sql.batch(begin.splice(0));
      await moveSequences(sql, moves.splice(0));
    }
    // After an INSERT the transaction has the table's lock, so no change can follow the version.
    const opening = sql.batch([
      ...begin,
      ...queriesOf(
        client,
        parts,
        (each, { rows: { table }, allRowsAreNew }) =>
          statementsOf(each, table, allRowsAreNew ? "error" : table.onConflict),
      ),
      ...parts.map(({ rows }) => versionOf(sql, rows.table)),
    ]).then((all) => {
      const results = all.slice(begin.length);
      for (const [n, [found]] of results.splice(-parts.length).entries()) {
        const { rows, indexes } = parts[n]!;
        if (found!.version !== rows.table.version) {
          throw new TableChanged(indexes[0]);
        }
      }
      return results.reduce((sum, { count }) => sum + count, 0);
    });
    const rest = copy
      ? copy.run(sql, opening).then(() =>
        moveSequences(sql, movesOf(copy.parts))
      )
      : moveSequences(sql, moves);
    await Promise.allSettled([opening, rest]);
    added = await opening;
    freeParameters(client);
    await rest;
    // The rows are locked by now. If the lease ends before the commit, the next owner waits for it.
    if (call.checkLease) await call.checkLease();
  } catch (error) {
    // If the connection is closed, the first error has the reason.
    await sql`rollback`.catch(() => {});
    throw error;
  }
  await sql`commit`;
  return added;
}

/** The two queries that begin a transaction. */
export function openingOf(
  sql: Queries,
  { timeoutMs, checkLease }: CommitCall,
  lockMs = postgresLockTimeoutMs,
): Query[] {
  const idleMs = Math.min(
    timeoutMs,
    checkLease ? postgresSharedIdleMs : Infinity,
  );
  return [
    sql`begin`,
    sql.unsafe(
      openingSql,
      [timeoutMs, idleMs, lockMs].map((ms) => textParameter(sql, `${ms}`)),
    ),
  ];
}

export function versionOf(
  sql: Pick<Sql, "unsafe" | "typed">,
  { name }: Table,
): Query {
  return sql.unsafe(`select ${versionSql} as version`, [
    textParameter(sql, name),
  ]);
}

/** The queries must be sent before the next call, which reuses the memory of their parameters. */
export function queriesOf(
  sql: Sql,
  parts: readonly Part[],
  textOf: (parameters: readonly Parameter[], part: Part) => readonly string[],
): Query[] {
  const out = parameterBytes.get(sql) ?? new ByteWriter();
  parameterBytes.set(sql, out);
  out.length = 0;
  // A buffer that grows step by step would leave as much garbage as it has bytes.
  out.reserve(parts.reduce((sum, part) => sum + payloadBytes(part), 0));
  return parts.flatMap((part) =>
    parametersOf(part.rows, part.indexes, out, part.oneRowEach ?? false)
      .flatMap((each) =>
        textOf(each, part).map((text) =>
          sql.unsafe(text, each.map((it) => textParameter(sql, argumentOf(it))))
        )
      )
  );
}

function payloadBytes({ rows, indexes }: Part): number {
  const { starts, ends } = rows.cells.batch.payloads;
  return indexes.reduce((sum, i) => sum + ends[i]! - starts[i]!, 0);
}

/** A sink makes little other garbage, so a collection would come only after several large batches. */
function freeParameters(sql: Sql): void {
  const out = parameterBytes.get(sql)!;
  if (out.bytes.length > postgresKeptBytesMax) out.free();
}
