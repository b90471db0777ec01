/**
 * The lag of a `postgres` source: the bytes of the server's WAL after the last settled change, and those
 * of the tables that it must still copy.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { Connections } from "../../shared/connection/pool.ts";
import type { Distance, LagMeter } from "../../shared/contract/lag.ts";
import { stateOf } from "../backfill/copy_state.ts";
import { type Sql, textParameter } from "../database.ts";
import { postgresSetupTimeoutMs } from "../limits.ts";
import type { PooledClient } from "../pool.ts";

const pageBytes = 8_192;

export function slotLag(
  connections: Connections<PooledClient>,
  slot: string,
  copies: boolean,
): LagMeter {
  const distanceAt = async (sql: Sql, cursor?: string): Promise<Distance> => {
    const { amount, end } = await slotDistance(sql, slot, cursor);
    return {
      amount: amount + (copies ? await copyBytes(sql, cursor) : 0),
      end,
    };
  };
  return {
    unit: "bytes",
    // The server sends nothing while it decodes a large transaction.
    doubtsIdle: true,
    measure: (cursors, signal) =>
      connections.use(
        ({ sql }) => distanceAt(sql, cursors.get(0)),
        { timeoutMs: postgresSetupTimeoutMs, signal },
      ),
  };
}

/** By the server's statistics, which need no lock. Each copy counts at least one page. */
async function copyBytes(sql: Sql, cursor?: string): Promise<number> {
  const state = stateOf(cursor);
  if (!state) return pageBytes;
  const { running, queue, again } = state;
  const jobs = [...running ? [running] : [], ...queue].map((job) => ({
    id: job.partition ?? job.table,
    copied: job === running ? running.rows : 0,
  }));
  if (jobs.length === 0) return again.length > 0 ? pageBytes : 0;
  const [row] = await sql`
    with recursive jobs as (
      select * from json_to_recordset(${
        textParameter(sql, JSON.stringify(jobs))
      }::json) j (id oid, copied float8)
    ), tree (job, copied, id) as (
      select id, copied, id from jobs
      union all select job, copied, inhrelid from tree
      join pg_inherits on inhparent = id join pg_class on oid = inhrelid and relispartition
    )
    select sum(pages)::float8 as pages from (
      select greatest(1, ceil(sum(relpages) * (1 - max(copied) / greatest(sum(reltuples), 1)))) as pages
      from tree join pg_class on oid = id and relkind = 'r' group by job
    ) remaining`;
  return Math.max(1, row!.pages) * pageBytes;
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
    where slot_name = ${textParameter(sql, slot)}`;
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
