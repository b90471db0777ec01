/** Tells an operator how a stage could use its idle replicas. */
import { idleReplicaMs } from "../../limits.ts";
import type { Replicas } from "../ports.ts";
import type { LaneQueue } from "./lane_queue.ts";
import { isAutomatic } from "./lanes.ts";
import type { StageScope } from "./stage_scope.ts";

/** Undefined unless records have waited for a while in lanes that are busy, while a replica has no call. */
export function idleAdvice(
  { run, settings }: StageScope,
  lanes: readonly { readonly busy: boolean; readonly queue: LaneQueue }[],
  replicas: Replicas | undefined,
): string | undefined {
  const { healthy = 0 } = replicas ?? {};
  const busy = lanes.filter((lane) => lane.busy);
  const dueMs = run.context.ports.clock.monotonicMs() - idleReplicaMs;
  const isBehind = busy.some(({ queue }) => queue.sinceMs <= dueMs);
  if (!isBehind || busy.length >= healthy || settings.stopsAtFailure) return;
  const idle =
    `records wait while only ${busy.length} of ${healthy} replicas have a call`;
  return isAutomatic(settings) || settings.parallelism >= healthy
    ? `${idle}. "parallelism" keeps the order of each key, or of each partition without keys: give the records more keys`
    : `${idle}. "parallelism: auto" uses all replicas, and keeps the order of each key`;
}
