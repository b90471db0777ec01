/** Tells the user once that a service gets one partition in several calls at a time. */
import { log } from "../../../base/log.ts";
import type { ServiceInstance } from "../ports.ts";
import type { BatchRun } from "./batch_run.ts";
import type { Lane } from "./lane.ts";
import type { StageScope } from "./stage_scope.ts";

/** The counters of each stage that has warned. All versions of a stage share them. */
const warned: WeakSet<object> = new WeakSet();

/** `begun` is the newest batch in the lane of the records without a key, and goes to `instance`. */
export function warnOfSplit(
  { run: { context, pipeline }, settings, counters }: StageScope,
  lane: Lane,
  begun: BatchRun,
  instance: ServiceInstance,
): void {
  const isHarmless = settings.selector.hosted || instance.anyOrder;
  if (isHarmless || settings.hasGivenBalance || warned.has(counters)) return;
  if (!begun.busy || lane.working < 2) return;
  const partitions = partitionsOf(begun);
  const isSplit = lane.runs.some((run) =>
    run !== begun && !run.isFinished &&
    !partitionsOf(run).isDisjointFrom(partitions)
  );
  if (!isSplit) return;
  warned.add(counters);
  (context.ports.warn ?? log.warn)(
    "Stage splits a partition across calls, so its service gets the records out of order. " +
      "If the service keeps state, set load_balance: consistent_hash. " +
      "Otherwise set load_balance: least_connections, or let the service state any_order",
    { pipeline: pipeline.id, stage: settings.id },
  );
}

/** A record without a key has the hash of its source and its partition. */
function partitionsOf({ batch }: BatchRun): ReadonlySet<number> {
  const hashes = new Set<number>();
  for (let at = 0; at < batch.count; at++) hashes.add(batch.orderHash(at));
  return hashes;
}
