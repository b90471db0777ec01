/** The lag of a `postgres` source: the bytes of the server's WAL after the last settled change. */
import { answerOf } from "../../connection/session_writer.ts";
import type { Distance, LagMeter } from "../../lag.ts";
import {
  misfit,
  serverFault,
  serverOf,
  type Sql,
  withDatabase,
} from "./database.ts";
import type { SourceOptions } from "./definition.ts";
import { postgresSetupTimeoutMs } from "./limits.ts";

/** `shared` returns a connection that the source has open, if any. */
export function slotLag(
  options: SourceOptions,
  slot: string,
  shared: () => Sql | undefined,
): LagMeter {
  return {
    unit: "bytes",
    // The server sends nothing while it decodes a large transaction.
    doubtsIdle: true,
    measure(cursors) {
      const ask = (sql: Sql) => slotDistance(sql, slot, cursors.get(0));
      const sql = shared();
      if (sql === undefined) return withDatabase(options, ask);
      return answerOf(serverOf(options), postgresSetupTimeoutMs, ask(sql))
        .catch((error) => Promise.reject(serverFault(options, error)));
    },
  };
}

/** `heldBytes` is the WAL that the server keeps for the slot. */
export async function slotDistance(
  sql: Sql,
  slot: string,
  cursor = "",
): Promise<Distance & { readonly heldBytes: number }> {
  const [row] = await sql`
    select (lsn - '0/0')::float8 as end, (lsn - restart_lsn)::float8 as held,
      (confirmed_flush_lsn - '0/0')::float8 as confirmed
    from pg_replication_slots, lateral (select case when pg_is_in_recovery()
      then pg_last_wal_replay_lsn() else pg_current_wal_flush_lsn() end as lsn) as server
    where slot_name = ${slot}`;
  if (!row) throw misfit(`The replication slot "${slot}" does not exist yet`);
  const { end, held, confirmed } = row;
  const [, name, commit, change] = /:(\w+)@(\d+):(\d+):\d+$/.exec(cursor) ?? [];
  const isOwn = name === slot && Number(commit) >= confirmed &&
    Number(commit) <= end;
  // Inside a transaction, the LSN of its commit would hide the rest of its changes.
  const settled = isOwn ? Number(change) || Number(commit) : confirmed ?? end;
  return {
    amount: Math.max(0, end - settled),
    end,
    heldBytes: Math.max(0, held ?? 0),
  };
}
