// Pure: no I/O, no clock, no randomness.
/** Finds the stages that a repair can concern. */
import { reachable } from "../../topology/graph.ts";
import { targetsOf } from "../../topology/route.ts";
import type { Repair } from "../acks/inbound_batch.ts";
import type { Writer } from "../acks/watch.ts";
import type { PipelineScope } from "../stages/stage_scope.ts";
import { writerOf } from "../stages/target_keys.ts";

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
