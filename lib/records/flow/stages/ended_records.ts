/** Counts the records that end at a stage without reaching a sink. */
import { log } from "../../../base/log.ts";
import type { LaneBatch } from "../calls/lane_batch.ts";
import type { StageScope } from "./stage_scope.ts";
import { shellWord } from "../../../base/option_words.ts";

const update = ".update";

/** The record types that each stage has warned of. A mirror has one such type for each table. */
const warned = new WeakMap<StageScope, Set<string>>();

export function countEnded(
  stage: StageScope,
  batch: LaneBatch,
  positions: Uint32Array,
  how: "filtered" | "dropped",
): void {
  stage.counters[how] += positions.length;
  stage.run.context.counters[how] += positions.length;
  if (stage.settings.stopsAtFailure) warnOfUpdates(stage, batch, positions);
}

/** A mirror never sees a dropped update, so only the stage before it can tell. */
function warnOfUpdates(
  stage: StageScope,
  batch: LaneBatch,
  positions: Uint32Array,
): void {
  const { run: { context, pipeline }, settings } = stage;
  const types = warned.get(stage) ?? new Set();
  for (const position of positions) {
    const { view } = batch.buffer(position);
    const type = view.recordTypes[batch.indexes[position]!]!;
    if (!type.endsWith(update) || types.has(type)) continue;
    warned.set(stage, types.add(type));
    (context.ports.warn ?? log.warn)(
      `Update was dropped before a mirror, which may keep the old row. To remove such rows, run: conveyor recopy ${
        shellWord(pipeline.id)
      }`,
      {
        pipeline: pipeline.id,
        stage: settings.id,
        table: type.slice(0, -update.length),
      },
    );
  }
}
