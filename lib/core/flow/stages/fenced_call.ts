/**
 * Decides whether the outcome of a call is unknown, for each kind of stage. The fences of its records then watch their
 * keys. For records without a fence, the log has a warning.
 */
import {
  asConveyorError,
  Code,
  UnansweredError,
} from "../../../base/errors.ts";
import { graverCause, type LateCause } from "../../../base/gateway.ts";
import { timedOutShare, writeTimeoutShare } from "../../limits.ts";
import type { CallEnd, Fence, FencedCall } from "../acks/fence.ts";
import { firstPositions, type LaneBatch } from "../calls/lane_batch.ts";
import type { CallLimits, ServiceInstance } from "../ports.ts";
import type { StageScope } from "./stage_scope.ts";
import { type Held, writerOf, writesOf } from "./target_keys.ts";
import { beginUnwatched, warnOfUnwatched } from "./unwatched_writes.ts";
import { beginRated } from "./within_rate.ts";
import { ServiceConfig } from "./service_config.ts";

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
    return callPort(stage, instance, request, limits);
  }
  const { clock } = stage.run.context.ports;
  const { timeoutMs = Infinity, signal } = limits;
  const untimed = timeoutMs === Infinity ? new AbortController() : undefined;
  const cancel = untimed && (() => untimed.abort(signal.reason));
  if (signal.aborted) cancel?.();
  if (cancel) signal.addEventListener("abort", cancel);
  const end = beginCall(stage, { fences, held }, cancel);
  const startMs = clock.monotonicMs();
  const endRated = beginRated(stage, startMs);
  let cause: LateCause | undefined;
  let hasProgressed = false;
  const ended = (how: CallEnd, answer?: Uint8Array): void => {
    if (cancel) signal.removeEventListener("abort", cancel);
    endRated?.(answer);
    const share = (clock.monotonicMs() - startMs) / timeoutMs;
    if (hasTimedOut(stage, how === "answered", share, hasProgressed)) {
      cause = "lost";
    }
    if (cause && stage.hasTimeout) limits.lostAnswer?.();
    end(how, cause);
  };
  // All open fences of a router have the same lease.
  const lease = fences[0]?.lease;
  const answer = callPort(stage, instance, request, {
    records: limits.records,
    timeoutMs: limits.timeoutMs,
    signal: untimed?.signal ?? signal,
    feed: limits.feed,
    isFull: limits.isFull,
    isJsonLines: limits.isJsonLines,
    isRated: endRated !== undefined,
    hasReplacesBy: stage.settings.targetKey?.from === "stage",
    lostAnswer: (next) => cause = graverCause(cause, next),
    progressed: () => {
      hasProgressed = true;
      limits.progressed?.();
    },
    ...lease && lease.leftMs() < Infinity && { lease },
  });
  answer.then(
    (bytes) => ended("answered", bytes),
    (error) => {
      const next = lateCauseOf(stage, error);
      if (next) cause = graverCause(cause, next);
      ended("failed");
    },
  );
  return answer;
}

function callPort(
  { settings: { selector: { config } }, run }: StageScope,
  { port }: Pick<ServiceInstance, "port">,
  request: Uint8Array,
  limits: CallLimits,
): PromiseLike<Uint8Array> {
  if (config === undefined) return port.call(request, limits);
  const { readConfig } = run.context.ports;
  return ServiceConfig.of(config).call(port, request, limits, readConfig);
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

/** Undefined if the target will not apply the failed call. A service goes on although its connection is lost, or a proxy has given up. */
function lateCauseOf(
  stage: StageScope,
  thrown: unknown,
): LateCause | undefined {
  if (thrown instanceof UnansweredError) {
    if (thrown.reason === "proxy") return "gateway";
    return thrown.reason === "lost" ? "lost" : undefined;
  }
  // Connectors and functions know more than a status says, and call `lostAnswer`.
  if (stage.settings.selector.hosted) return undefined;
  const { code, metadata } = asConveyorError(thrown);
  if (code === Code.DeadlineExceeded || code === Code.Canceled) return "lost";
  // These are the codes of a proxy that has lost its connection or its stream, but also of the service itself.
  if (code !== Code.Unavailable && code !== Code.Internal) return undefined;
  const isOfProxy = code === Code.Unavailable &&
    ("server" in metadata || "via" in metadata);
  // Otherwise only a warning would follow, in each outage of each sink.
  return isOfProxy || surelyReplaces(stage) ? "gateway" : undefined;
}

/** True if the stage or its connector says so. A request such as PUT reports its failure as "lost" instead. */
function surelyReplaces(stage: StageScope): boolean {
  return writerOf(stage)?.isKnown === true;
}

/** Returns the function that ends the call. */
function beginCall(
  stage: StageScope,
  { fences, held }: CallRecords,
  cancel: FencedCall["cancel"],
): (how: CallEnd, cause: LateCause | undefined) => void {
  const call: FencedCall = {
    writesOf: (fence) => writesOf(stage, held(), fence),
    cancel,
  };
  for (const fence of fences) fence.callBegan(call);
  const writes = stage.hasTimeout && stage.settings.targetKey !== undefined;
  const endUnwatched = writes ? beginUnwatched(stage, held()) : undefined;
  return (how, cause) => {
    const isWatched = cause === "lost" ||
      cause === "gateway" && surelyReplaces(stage);
    for (const fence of fences) {
      fence.callEnded(call, isWatched ? "unanswered" : how);
    }
    if (writes && cause) warnOfUnwatched(stage, held(), isWatched);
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
