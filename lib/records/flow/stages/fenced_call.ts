/** Sends a request, and tells the fences of its records when the call begins and how it ends. */
import { timedOutShare } from "../../limits.ts";
import type { Fence } from "../acks/fence.ts";
import type { CallLimits, ServiceInstance } from "../ports.ts";
import type { StageScope } from "./stage_scope.ts";

export function fencedCall(
  { settings, run }: StageScope,
  { port, exactlyOnce }: ServiceInstance,
  request: Uint8Array,
  limits: CallLimits,
  fences: readonly Fence[],
): PromiseLike<Uint8Array> {
  if (fences.length === 0) return port.call(request, limits);
  const { clock } = run.context.ports;
  const { timeoutMs = Infinity } = limits;
  const untimed = timeoutMs === Infinity ? new AbortController() : undefined;
  const cancel = untimed && (() => untimed.abort());
  if (limits.signal.aborted) cancel?.();
  if (cancel) limits.signal.addEventListener("abort", cancel);
  const dropsRepeats = exactlyOnce && !settings.selector.hosted;
  const writer = settings.fearsLateWrites && !dropsRepeats;
  const call = { writer: writer ? settings : undefined, cancel };
  for (const fence of fences) fence.callBegan(call);
  const lateMs = clock.monotonicMs() + timeoutMs * timedOutShare;
  const ended = (how: Parameters<Fence["callEnded"]>[1]): void => {
    if (cancel) limits.signal.removeEventListener("abort", cancel);
    for (const fence of fences) fence.callEnded(call, how);
  };
  // All open fences of a router have the same lease.
  const { lease } = fences[0]!;
  const answer = port.call(request, {
    ...limits,
    signal: untimed?.signal ?? limits.signal,
    ...lease.leftMs() < Infinity && { lease },
  });
  answer.then(
    () => ended("answered"),
    () => ended(clock.monotonicMs() >= lateMs ? "timed out" : "failed"),
  );
  return answer;
}
