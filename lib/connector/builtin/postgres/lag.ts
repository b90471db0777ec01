/** The lag of a `postgres` source: the bytes of the server's WAL after the last settled change. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { Connections } from "../../connection/pool.ts";
import type { Distance, LagMeter } from "../../lag.ts";
import type { Sql } from "./database.ts";
import { postgresSetupTimeoutMs } from "./limits.ts";
import type { PooledClient } from "./pool.ts";

export function slotLag(
  connections: Connections<PooledClient>,
  slot: string,
): LagMeter {
  return {
    unit: "bytes",
    // The server sends nothing while it decodes a large transaction.
    doubtsIdle: true,
    measure: (cursors, signal) =>
      connections.use(
        ({ sql }) => slotDistance(sql, slot, cursors.get(0)),
        { timeoutMs: postgresSetupTimeoutMs, signal },
      ),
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
  if (!row) {
    throw new ConveyorError(
      Code.NotFound,
      `The replication slot "${slot}" does not exist yet`,
    );
  }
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
