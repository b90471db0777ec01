/**
 * Ends the connection of a query that stands still. A query can be silent for hours, and a sink can hold it
 * back for as long. So a second connection asks the server whether that is harmless.
 */
import postgres from "postgres";
import { pause } from "../../../../base/pause.ts";
import { withDatabase } from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import {
  postgresQueryHeldMsMax,
  postgresQueryLookMs,
  postgresQuerySilenceMs,
} from "../limits.ts";
import type { ResultStream } from "./result_stream.ts";

/** `pidOf` returns the server's process for the stream. Resolves when the stream has ended. */
export async function watch(
  options: ServerOptions,
  stream: ResultStream,
  pidOf: () => string,
): Promise<void> {
  const holds = (condition: string): Promise<boolean> =>
    withDatabase(
      options,
      async (sql) =>
        (await sql.unsafe(`select where exists (${condition})`)).length > 0,
    );
  const isRunning = () =>
    holds(`select from pg_stat_activity
      where pid = ${pidOf()} and wait_event_type is distinct from 'Client'`)
      // A server that refuses a further connection can still be reached.
      .catch(({ cause }) => cause instanceof postgres.PostgresError);
  // A standby cannot cancel a query that waits for its client, so its replay would stop too.
  const blocksOthers = () =>
    holds(
      `select from pg_locks where not granted and ${pidOf()} = any(pg_blocking_pids(pid))
      union all
      select from cast(current_setting('max_standby_streaming_delay') as interval) as delay
      where pg_last_wal_replay_lsn() < pg_last_wal_receive_lsn() and delay >= '0'
        and coalesce(pg_last_xact_replay_timestamp(), pg_postmaster_start_time())
          < now() - delay - '${postgresQueryLookMs} ms'::interval`,
    )
      .catch(() => false);

  for (let stillMs = 0; !stream.ended.aborted;) {
    const { steps } = stream;
    const isStill = () => stream.steps === steps && !stream.ended.aborted;
    await pause(postgresQueryLookMs, stream.ended);
    stillMs = isStill() ? stillMs + postgresQueryLookMs : 0;
    if (stillMs === 0) continue;
    if (stream.isWaiting) {
      if (stillMs < postgresQuerySilenceMs) continue;
      // Behind a balancer, a look can reach another server.
      if (await isRunning() || await isRunning() || await isRunning()) {
        stillMs = 0;
      } else if (isStill()) {
        stream.end("the server sends nothing, and no longer runs the query");
      }
    } else if (stillMs >= postgresQueryHeldMsMax) {
      stream.end(
        "the source has ended its transaction, because the pipeline held it back",
      );
    } else if (await blocksOthers() && isStill()) {
      stream.end(
        "the source has ended its transaction, because a lock or the replay of a standby waited for it",
      );
    }
  }
}
