/** Tells the fences of records when a call with them begins, and how it ends. */
import { UnansweredError } from "../../../base/errors.ts";
import { timedOutShare, writeTimeoutShare } from "../../limits.ts";
import type { CallEnd, Fence } from "../acks/fence.ts";
import type { CallLimits, ServiceInstance } from "../ports.ts";
import type { StageScope } from "./stage_scope.ts";

/** Sends a request. The end of a fence cancels it only if it has no timeout. */
export function fencedCall(
  stage: StageScope,
  instance: ServiceInstance,
  request: Uint8Array,
  limits: CallLimits,
  fences: readonly Fence[],
): PromiseLike<Uint8Array> {
  if (fences.length === 0) return instance.port.call(request, limits);
  const { clock } = stage.run.context.ports;
  const { timeoutMs = Infinity, signal } = limits;
  const untimed = timeoutMs === Infinity ? new AbortController() : undefined;
  const cancel = untimed && (() => untimed.abort());
  if (signal.aborted) cancel?.();
  if (cancel) signal.addEventListener("abort", cancel);
  const end = beginCall(stage, instance, fences, cancel);
  const startMs = clock.monotonicMs();
  let isLost = false;
  const ended = (how: CallEnd): void => {
    if (cancel) signal.removeEventListener("abort", cancel);
    const share = (clock.monotonicMs() - startMs) / timeoutMs;
    isLost ||= hasTimedOut(stage, how === "answered", share);
    end(isLost ? "unanswered" : how);
  };
  // All open fences of a router have the same lease.
  const { lease } = fences[0]!;
  const answer = instance.port.call(request, {
    ...limits,
    signal: untimed?.signal ?? signal,
    lostAnswer: () => {
      isLost = true;
      limits.lostAnswer?.();
    },
    ...lease.leftMs() < Infinity && { lease },
  });
  answer.then(
    () => ended("answered"),
    (error) => ended(mayStillRun(error) ? "unanswered" : "failed"),
  );
  return answer;
}

/**
 * `share` is the part of its timeout that a call has taken. If only some requests of a connector time out, the
 * connector still answers, so that the stage does not repeat the others.
 */
export function hasTimedOut(
  { settings }: StageScope,
  isAnswered: boolean,
  share: number,
): boolean {
  if (!isAnswered) return share >= timedOutShare;
  return share >= writeTimeoutShare &&
    settings.selector.hosted?.kind === "connector";
}

/** A service goes on with a call although its connection is lost, or a proxy has given up. */
export function mayStillRun(error: unknown): boolean {
  return error instanceof UnansweredError &&
    (error.reason === "lost" || error.reason === "proxy");
}

/** Returns the function that ends the call. */
export function beginCall(
  stage: StageScope,
  instance: ServiceInstance,
  fences: readonly Fence[],
  cancel?: () => void,
): (how: CallEnd) => void {
  const writer = isWrite(stage, instance) ? stage.settings : undefined;
  const call = { writer, cancel };
  for (const fence of fences) fence.callBegan(call);
  return (how) => fences.forEach((fence) => fence.callEnded(call, how));
}

/** True if the target would apply a call that arrives late. */
export function isWrite(
  { settings }: StageScope,
  { exactlyOnce }: ServiceInstance,
): boolean {
  const dropsRepeats = exactlyOnce && !settings.selector.hosted;
  return settings.fearsLateWrites === true && !dropsRepeats;
}
