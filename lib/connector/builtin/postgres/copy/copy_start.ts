/** Decides whether a read goes on with the copy of its cursor, or must copy all tables again. */
import {
  afterGap,
  firstState,
  streamCursorOf,
} from "../../../../mirror/copy/progress.ts";
import type { ReadGap, StageName } from "../../../contract.ts";
import { digest } from "../../../digest.ts";
import type { ServerIdentity } from "../cursor_gap.ts";
import type { Sql } from "../database.ts";
import { lsnOf } from "../position.ts";
import { type CopyState, stateOf } from "./copy_state.ts";

export interface CopyStart {
  readonly cursor: string | undefined;
  readonly server: ServerIdentity;
  readonly slot: string;
  readonly slotLsn: bigint;
  readonly hasGap: boolean;
}

export function stateAtStart(
  { pipelineId, stageId }: StageName,
  { cursor, server, slot, slotLsn, hasGap }: CopyStart,
): CopyState {
  const state = stateOf(cursor), last = partsOf(cursor);
  if (!state || !last) {
    // The slot stays here until a cursor is stored, so each attempt finds the same origin.
    const parts = [pipelineId, stageId, server.systemId, `${slotLsn}`];
    return firstState(digest(parts).slice(0, 16));
  }
  return hasGap || last.slot !== slot
    ? afterGap(state, Number(last.lsn - slotLsn))
    : state;
}

/** Finds a failover to a standby that lacked changes which the source had read. */
export async function forkGap(
  replication: Sql,
  cursor: string | undefined,
  server: ServerIdentity,
): Promise<ReadGap | undefined> {
  const last = partsOf(cursor);
  if (!last || last.timeline === `${server.timeline}`) return undefined;
  const [history] = Number(server.timeline) > 1
    ? await replication.unsafe(`TIMELINE_HISTORY ${Number(server.timeline)}`)
    : [];
  const line = new RegExp(`^${last.timeline}\\t(\\S+)`, "m");
  const [, fork = "0/0"] = line.exec(`${history?.content}`) ?? [];
  return lsnOf(fork) >= last.lsn ? undefined : {
    kind: "gap",
    id: `fork at ${fork} of timeline ${server.timeline}`,
    what:
      `Server has lost changes in a failover: the source had read beyond LSN ${fork}, where the new primary took over`,
  };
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
