/**
 * Decides whether the outcome of a call is unknown, for each kind of stage. The fences of its records then watch their
 * keys. For records without a fence, the log has a warning.
 */
import {
  asConveyorError,
  Code,
  reasonIn,
  UnansweredError,
} from "../../../base/errors.ts";
import { blamesUpstream, isUnsent } from "../../../base/gateway.ts";
import { timedOutShare, writeTimeoutShare } from "../../limits.ts";
import type { CallEnd, Fence, FencedCall } from "../acks/fence.ts";
import { firstPositions, type LaneBatch } from "../calls/lane_batch.ts";
import type { CallLimits, ServiceInstance } from "../ports.ts";
import type { StageScope } from "./stage_scope.ts";
import { type Held, writesOf } from "./target_keys.ts";
import { beginUnwatched, warnOfUnwatched } from "./unwatched_writes.ts";
import { beginRated } from "./within_rate.ts";

/** The records of a call. */
export interface CallRecords {
  readonly fences: readonly Fence[];
  /** Valid until the call has ended. It can list the other records of their batch too. */
  readonly held: () => Iterable<Held>;
}

/**
 * Sends a request. The end of a fence cancels it only if it has no timeout. If the target can still apply it,
 * `limits.lostAnswer` is called before the result is known.
 */
export function fencedCall(
  stage: StageScope,
  instance: ServiceInstance,
  request: Uint8Array,
  limits: CallLimits,
  { fences, held }: CallRecords,
): PromiseLike<Uint8Array> {
  if (fences.length === 0 && !stage.hasTimeout) {
    return instance.port.call(request, limits);
  }
  const { clock } = stage.run.context.ports;
  const { timeoutMs = Infinity, signal } = limits;
  const untimed = timeoutMs === Infinity ? new AbortController() : undefined;
  const cancel = untimed && (() => untimed.abort());
  if (signal.aborted) cancel?.();
  if (cancel) signal.addEventListener("abort", cancel);
  const end = beginCall(stage, { fences, held }, cancel);
  const startMs = clock.monotonicMs();
  const endRated = beginRated(stage, startMs);
  let isLost = false, hasProgressed = false;
  const ended = (how: CallEnd, answer?: Uint8Array): void => {
    if (cancel) signal.removeEventListener("abort", cancel);
    endRated?.(answer);
    const share = (clock.monotonicMs() - startMs) / timeoutMs;
    isLost ||= hasTimedOut(stage, how === "answered", share, hasProgressed);
    if (isLost && stage.hasTimeout) limits.lostAnswer?.();
    end(isLost ? "unanswered" : how);
  };
  // All open fences of a router have the same lease.
  const lease = fences[0]?.lease;
  const answer = instance.port.call(request, {
    records: limits.records,
    timeoutMs: limits.timeoutMs,
    signal: untimed?.signal ?? signal,
    feed: limits.feed,
    isFull: limits.isFull,
    isRated: endRated !== undefined,
    hasReplacesBy: stage.settings.targetKey?.from === "stage",
    lostAnswer: () => isLost = true,
    progressed: () => {
      hasProgressed = true;
      limits.progressed?.();
    },
    ...lease && lease.leftMs() < Infinity && { lease },
  });
  answer.then(
    (bytes) => ended("answered", bytes),
    (error) => {
      isLost ||= mayStillRun(stage, error);
      ended("failed");
    },
  );
  return answer;
}

/**
 * `share` is the part of its timeout that a call has taken. If only some requests of a connector time out, the
 * connector still answers, so that the stage does not repeat the others.
 */
function hasTimedOut(
  { settings }: StageScope,
  isAnswered: boolean,
  share: number,
  hasProgressed: boolean,
): boolean {
  if (!isAnswered) return share >= timedOutShare;
  return share >= writeTimeoutShare && !hasProgressed &&
    settings.selector.hosted?.kind === "connector";
}

/** A service goes on with a call although its connection is lost, or a proxy has given up. */
function mayStillRun({ settings }: StageScope, thrown: unknown): boolean {
  if (thrown instanceof UnansweredError) {
    return thrown.reason === "lost" || thrown.reason === "proxy";
  }
  // Connectors and functions know more than a status says, and call `lostAnswer`.
  if (settings.selector.hosted) return false;
  const { code, message, metadata } = asConveyorError(thrown);
  if (code === Code.DeadlineExceeded || code === Code.Canceled) return true;
  if (message.includes("RST_STREAM")) return true;
  // A proxy names itself in a header. Its UNAVAILABLE can come after it has passed the call on.
  const isOfProxy = "server" in metadata || "via" in metadata;
  const reason = reasonIn(asConveyorError(thrown));
  return code === Code.Unavailable &&
    (isOfProxy ? !isUnsent(reason) : blamesUpstream(reason));
}

/** Returns the function that ends the call. */
function beginCall(
  stage: StageScope,
  { fences, held }: CallRecords,
  cancel: FencedCall["cancel"],
): (how: CallEnd) => void {
  const call: FencedCall = {
    writesOf: (fence) => writesOf(stage, held(), fence),
    cancel,
  };
  for (const fence of fences) fence.callBegan(call);
  const writes = stage.hasTimeout && stage.settings.targetKey !== undefined;
  const endUnwatched = writes ? beginUnwatched(stage, held()) : undefined;
  return (how) => {
    for (const fence of fences) fence.callEnded(call, how);
    if (writes && how === "unanswered") warnOfUnwatched(stage, held());
    endUnwatched?.();
  };
}

/** Shows the records of a batch from this position on to the watches of their fences. The stage has just taken them. */
export function watchTaken(
  stage: StageScope,
  batch: LaneBatch,
  from: number,
): void {
  if (stage.settings.targetKey === undefined) return;
  const positions = firstPositions(batch.count).subarray(from);
  const { tracker } = stage.run.context;
  for (const fence of tracker.fencesOf(batch.slots, positions)) {
    const writes = fence.watches.size > 0 &&
      writesOf(stage, batch.unfinished(from), fence);
    if (!writes) continue;
    for (const watch of fence.watches) {
      watch.taken(writes.writer, writes.records);
    }
  }
}
