/** Decides whether a read goes on with the copy of its cursor, or must copy all tables again. */
import {
  aheadWarning,
  type Delivered,
  type Primary,
} from "../../shared/mirror/backfill/delivered.ts";
import {
  afterGap,
  firstState,
  streamCursorOf,
} from "../../shared/mirror/backfill/progress.ts";
import type { ReadGap, StageContext } from "../../shared/contract/contract.ts";
import { digest } from "../../shared/contract/digest.ts";
import type { ServerIdentity } from "../changes/cursor_gap.ts";
import type { Sql } from "../database.ts";
import { lsnOf } from "../changes/position.ts";
import { type CopyState, stateOf } from "./copy_state.ts";

export interface CopyStart {
  readonly cursor: string | undefined;
  readonly server: ServerIdentity;
  readonly slot: string;
  readonly slotLsn: bigint;
  readonly hasGap: boolean;
  readonly delivered: Delivered;
}

/** Returns the state of the copy for a new read, and notes that read in `delivered`. */
export async function stateAtStart(
  { pipelineId, stageId, log }: StageContext,
  replication: Sql,
  { cursor, server, slot, slotLsn, hasGap, delivered }: CopyStart,
): Promise<CopyState> {
  const last = partsOf(cursor), stored = last && stateOf(cursor);
  // The slot stays here until a cursor is stored, so each attempt finds the same origin.
  const parts = [pipelineId, stageId, server.systemId, `${slotLsn}`];
  const state: CopyState = stored ?? firstState(digest(parts).slice(0, 16));
  const isAhead = await delivered.begin(state, primaryOf(replication, server));
  if (stored && (hasGap || last.slot !== slot)) delivered.forget();
  else if (isAhead) log.warn(aheadWarning, { timeline: server.timeline });
  else return state;
  return afterGap(state, Number((last?.lsn ?? slotLsn) - slotLsn));
}

/** An LSN stands for the transactions that committed before it. */
function primaryOf(replication: Sql, server: ServerIdentity): Primary {
  const id = Number(server.timeline);
  return {
    id,
    transactions: `${server.endLsn}`,
    has: async (lsn, timeline) => {
      // The last read can have ended after `server` was asked.
      const end = timeline === id
        ? (await replication.unsafe("IDENTIFY_SYSTEM"))[0]!.xlogpos
        : await forkOf(replication, server, timeline);
      return lsnOf(end) >= BigInt(lsn);
    },
    union: (first, second) => BigInt(first) > BigInt(second) ? first : second,
  };
}

/** Finds a failover to a standby that lacked changes which the source had read. */
export async function forkGap(
  replication: Sql,
  cursor: string | undefined,
  server: ServerIdentity,
): Promise<ReadGap | undefined> {
  const last = partsOf(cursor);
  if (!last || last.timeline === `${server.timeline}`) return undefined;
  const fork = await forkOf(replication, server, Number(last.timeline));
  return lsnOf(fork) >= last.lsn ? undefined : {
    kind: "gap",
    id: `fork at ${fork} of timeline ${server.timeline}`,
    what:
      `Server has lost changes in a failover: the source had read beyond LSN ${fork}, where the new primary took over`,
  };
}

/** The LSN up to which the server has the WAL of an earlier timeline. */
async function forkOf(
  replication: Sql,
  server: ServerIdentity,
  timeline: number,
): Promise<string> {
  const [history] = Number(server.timeline) > 1
    ? await replication.unsafe(`TIMELINE_HISTORY ${Number(server.timeline)}`)
    : [];
  const line = new RegExp(`^${timeline}\\t(\\S+)`, "m");
  const [, fork = "0/0"] = line.exec(`${history?.content}`) ?? [];
  return fork;
}

export function partsOf(
  cursor = "",
): { timeline: string; slot: string; lsn: bigint } | undefined {
  const [, timeline, slot, lsn] = /^postgres:\d+:(\d+):.*:(\w+)@(\d+):[\d:]+$/s
    .exec(streamCursorOf(cursor)) ?? [];
  return lsn
    ? { timeline: timeline!, slot: slot!, lsn: BigInt(lsn) }
    : undefined;
}
