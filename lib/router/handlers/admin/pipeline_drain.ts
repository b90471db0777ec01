/**
 * Waits until no router and no sidecar has records of a disabled pipeline in flight. It answers
 * before the timeout of the caller, so that the operator sees what still waits, and where.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { MessageInit } from "../../../../proto/codec.ts";
import type { PendingRecords } from "../../../../proto/messages/router.ts";
import { callTimeoutMs } from "../../../core/net/limits.ts";
import {
  drainAskTimeoutMs,
  drainLookMs,
  drainLookMsMax,
} from "../../limits.ts";
import { timeoutMsMax } from "../../../base/limits.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";

/** How long before the caller's deadline a drain is answered. */
const drainAnswerMs = 500;

/** Records of a pipeline in flight at one router or sidecar. */
export interface PendingAt {
  /** Name and address: "router 2 at 10.0.0.2:50051". */
  readonly place: string;
  readonly records: number;
  /** Whether it still takes new records for the pipeline. */
  readonly takesRecords: boolean;
  /** Whether a read of one of its sources can still save a position. */
  readonly reads?: boolean | undefined;
  /** Why its records are unknown. */
  readonly error?: string;
  /** Whether another attempt may succeed. */
  readonly isSilent?: boolean;
}

/** Finds the records in flight of one pipeline. Keeps connections open until it is disposed. */
export interface PendingSearch extends AsyncDisposable {
  /** Asks every router, and every sidecar that may have records, each for `timeoutMs` at most. */
  look(timeoutMs: number, signal: AbortSignal): Promise<readonly PendingAt[]>;
}

/** Starts searches. */
export interface PendingPort {
  search(pipelineId: string): PendingSearch;
}

type Caller = Pick<CallContext, "signal" | "timeLeftMs">;

/** The records in flight now. */
export function pendingNow(
  search: PendingSearch,
  caller: Caller,
): Promise<readonly PendingAt[]> {
  const timeoutMs = Math.min(drainAskTimeoutMs, patienceMs(caller));
  return search.look(timeoutMs, caller.signal);
}

/**
 * Waits until nothing is in flight, or until shortly before the caller's timeout. Ends early if
 * `isEnabled` says that the pipeline was enabled again. With `awaitsCursors`, it also waits for the end of all reads.
 */
export async function drained(
  search: PendingSearch,
  caller: Caller,
  isEnabled: () => boolean,
  awaitsCursors = false,
): Promise<readonly PendingAt[]> {
  const isBusy = (at: PendingAt) => waits(at) || awaitsCursors && at.reads;
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), patienceMs(caller));
  const signal = AbortSignal.any([caller.signal, late.signal]);
  try {
    let found = await pendingNow(search, caller);
    let pauseMs = drainLookMs;
    while (found.some(isBusy) && !isEnabled() && !late.signal.aborted) {
      try {
        await delay(pauseMs, undefined, { signal });
        found = await search.look(drainAskTimeoutMs, signal);
      } catch (error) {
        if (!late.signal.aborted) throw error;
      }
      pauseMs = Math.min(2 * pauseMs, drainLookMsMax);
    }
    return found.map(withReason);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * True if a drain must wait for the last cursors, because the buffer counts its records as unsettled until then. The
 * reads of a shared source would not end.
 */
export function needsCursors(state: State, pipelineId: string): boolean {
  const pipeline = state.pipelines.get(pipelineId);
  if (!pipeline || !storedPlan(pipeline).config.buffer) return false;
  const own = state.sourceIdsOf(pipeline);
  return !state.pipelines.list().some((other) =>
    other.enabled && state.sourceIdsOf(other).some((id) => own.includes(id))
  );
}

/** The places with records, or of unknown state, as text for callers. */
export function pendingMessages(
  found: readonly PendingAt[],
): MessageInit<PendingRecords>[] {
  return found.filter(({ records, error }) => records > 0 || error)
    .map(({ place, records, error = "" }) => ({
      place,
      records: BigInt(records),
      error,
    }));
}

/** Sum of the records in flight at all places that answered. */
export function pendingTotal(found: readonly PendingAt[]): number {
  return found.reduce((sum, { records }) => sum + records, 0);
}

function waits({ records, takesRecords, isSilent }: PendingAt): boolean {
  return records > 0 || takesRecords || isSilent === true;
}

/** It has no records now, but may get new ones. */
function withReason(found: PendingAt): PendingAt {
  const { records, takesRecords, error } = found;
  if (!takesRecords || records > 0 || error) return found;
  return {
    ...found,
    error: "it does not know yet that the pipeline is disabled",
  };
}

/** Time for the answer, so that it arrives before the caller's timeout. */
function patienceMs({ timeLeftMs = callTimeoutMs }: Caller): number {
  const answerMs = Math.min(drainAnswerMs, timeLeftMs / 2);
  return Math.min(timeLeftMs - answerMs, timeoutMsMax);
}
