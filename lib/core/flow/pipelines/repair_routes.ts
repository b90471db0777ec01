// Pure: no I/O, no clock, no randomness.
/** Keeps the records of a repair on the way to the stages that need it. The other branches have had them already. */
import { reachable } from "../../topology/graph.ts";
import { targetsOf } from "../../topology/route.ts";
import type { Repair } from "../acks/inbound_batch.ts";
import type { Writer } from "../acks/watch.ts";
import { firstPositions } from "../calls/lane_batch.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { PipelineScope, StageScope } from "../stages/stage_scope.ts";
import { keyReader, writerOf } from "../stages/target_keys.ts";

/** A writer, and whether a record that has passed before can reach it again. */
export interface WriterBehind extends Writer {
  readonly isBehindDedupe: boolean;
}

/** Each is `PIPELINE/STAGE`. */
export function stagesBehind(
  { pipeline: { id, stages } }: PipelineScope,
  start: number,
): string[] {
  const next = stages.map(({ routes }) => targetsOf(routes));
  return Array.from(
    reachable(next, [start]),
    (at) => `${id}/${stages[at]!.id}`,
  );
}

/** The writers at and behind a stage. */
export function writersBehind(
  run: PipelineScope,
  start: number,
): WriterBehind[] {
  const { stages } = run.pipeline;
  const next = stages.map(({ routes }) => targetsOf(routes));
  const behind = [...reachable(next, [start])];
  const deduped = reachable(
    next,
    behind.filter((at) => stages[at]!.selector.hosted?.kind === "dedupe"),
  );
  return behind.flatMap((at) => {
    const writer = writerOf({ run, settings: stages[at]! });
    return writer ? { ...writer, isBehindDedupe: deduped.has(at) } : [];
  });
}

export function isRepaired({ stages }: Repair, { name }: Writer): boolean {
  return stages?.includes(name) ?? true;
}

/** Returns the records that a stage must take, and settles those of a repair that has no business there. */
export function takenBy(
  stage: StageScope,
  buffer: RecordBuffer,
  records: Records,
): Uint32Array {
  const { run, settings, counters } = stage, { view, slots } = buffer;
  const writers = writersBehind(run, settings.index), own = writerOf(stage);
  const keyOf = settings.kind === "sink" && own && keyReader(own);
  const all = records === "all" ? firstPositions(view.count) : records;
  const { taken = [], ended = [] } = Object.groupBy(all, (i) => {
    const { repair } = run.context.tracker.senderOf(slots[i]!);
    if (repair === undefined) return "taken";
    const isOnWay = writers.some((writer) => isRepaired(repair, writer));
    if (!isOnWay || keyOf && keyOf(view, i) === undefined) return "ended";
    counters.repeated++;
    return "taken";
  });
  if (ended.length > 0) run.settle(Uint32Array.from(ended, (i) => slots[i]!));
  return Uint32Array.from(taken);
}
