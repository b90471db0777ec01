/** Asks the server about a query that stands still, on a second connection. */
import postgres from "postgres";
import { pause } from "../../../base/pause.ts";
import { withDatabase } from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import type { ResultStream } from "./result_stream.ts";

/** Pause between two looks at a query. A standby's replay may be late by this time more than it allows. Then a held query ends. */
const postgresQueryLookMs = 2_000;
/** Silence of a query. Then the source reconnects, unless the server confirms that the query runs. */
const postgresQuerySilenceMs = 30_000;

/**
 * True if another session waits for the server's process `pid`. A process that waits for its client handles no
 * signal. So it also stops the replay of a standby, and each statement that drops or moves a database or a tablespace.
 * Without further rights, only the lock of a database shows that of another role. Each NOTIFY locks "database 0".
 */
export function isAwaited(
  options: ServerOptions,
  pid: string,
): Promise<boolean> {
  return holds(
    options,
    `select from pg_locks where not granted and ${pid} = any(pg_blocking_pids(pid))
      or granted and classid = 'pg_database'::regclass and locktype = 'object' and mode = 'AccessExclusiveLock'
        and objid <> 0
    union all
    select from pg_stat_activity where wait_event = 'ProcSignalBarrier'
    union all
    select from cast(current_setting('max_standby_streaming_delay') as interval) as delay
    where pg_last_wal_replay_lsn() < pg_last_wal_receive_lsn() and delay >= '0'
      and coalesce(pg_last_xact_replay_timestamp(), pg_postmaster_start_time())
        < now() - delay - '${postgresQueryLookMs} ms'::interval`,
  );
}

/**
 * A query can be silent for hours, so this ends the stream only if the server no longer runs it. `pidOf` returns
 * the server's process for the stream. Resolves when the stream has ended.
 */
export async function watchSilence(
  options: ServerOptions,
  stream: ResultStream,
  pidOf: () => string,
): Promise<void> {
  const isRunning = () =>
    holds(
      options,
      `select from pg_stat_activity
      where pid = ${pidOf()} and wait_event_type is distinct from 'Client'`,
    )
      // A server that refuses a further connection can still be reached.
      .catch(({ cause }) => cause instanceof postgres.PostgresError);

  for (let silentMs = 0; !stream.ended.aborted;) {
    const { steps } = stream;
    const isSilent = () =>
      stream.steps === steps && stream.isWaiting && !stream.ended.aborted;
    await pause(postgresQueryLookMs, stream.ended);
    silentMs = isSilent() ? silentMs + postgresQueryLookMs : 0;
    if (silentMs < postgresQuerySilenceMs) continue;
    // Behind a balancer, a look can reach another server.
    if (await isRunning() || await isRunning() || await isRunning()) {
      silentMs = 0;
    } else if (isSilent()) {
      stream.end("the server sends nothing, and no longer runs the query");
    }
  }
}

function holds(options: ServerOptions, condition: string): Promise<boolean> {
  return withDatabase(
    options,
    async (sql) =>
      (await sql.unsafe(`select where exists (${condition})`)).length > 0,
  );
}
