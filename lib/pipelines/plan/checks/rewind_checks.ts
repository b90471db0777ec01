/** The rules for a reset of a buffer, and for a reset that sends records only to some sinks. */
import { StageType } from "../../../../proto/messages/router.ts";
import { shellWord } from "../../../base/option_words.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import type { PipelinesView } from "../../../core/cluster/state/pipelines.ts";
import { isMirror } from "../../../connectors/shared/mirror/options.ts";
import {
  readerSuffix,
  writerSuffix,
} from "../../../core/topology/buffer_stages.ts";
import { stagesBehind } from "./edge_checks.ts";
import { nameOf } from "../edits/effect.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";
import { shownId, storedSourceId } from "../shown_ids.ts";
import { storedPlan } from "../stored_plan.ts";

export function keepsSettled({ reading }: Plan): boolean {
  return !!reading.buffer?.keep;
}

/**
 * The stored id of the source whose offsets an operator means by `PIPELINE/STAGE`. With `keep`, the id of a source
 * stage names its buffer. The id of the buffer's writer always names the source itself. A service at an address
 * asks for its own offsets by the id of its stage, so only a reset names its buffer.
 */
export function meantSource(
  pipelines: PipelinesView,
  shown: string,
  isReset: boolean,
): string {
  const sourceId = storedSourceId(pipelines, shown);
  const pipeline = pipelines.get(sourceId.slice(0, sourceId.lastIndexOf("/")));
  const plan = pipeline && storedPlan(pipeline);
  if (!plan?.config.buffer) return sourceId;
  for (const { id, stageType, address } of plan.config.stages) {
    if (stageType !== StageType.Source) continue;
    const own = hostedName(plan.config.id, id);
    const isBuffer = keepsSettled(plan) && (isReset || !address);
    if (sourceId === own + writerSuffix) return own;
    if (sourceId === own && isBuffer) return own + readerSuffix;
  }
  return sourceId;
}

/** The id of a source stage needs this ending if a reset means the source itself. */
export function resetSuffix(plan: Plan): string {
  return keepsSettled(plan) ? writerSuffix : "";
}

/** The command that resets a source itself, and not its buffer. */
export function resetCommand(
  { plan, stage }: { readonly plan: Plan; readonly stage: PlannedStage },
  to = "earliest",
): string {
  const stageId = shownId(stage.config) + resetSuffix(plan);
  const id = hostedName(shownId(plan.config), stageId);
  return `conveyor offsets reset ${shellWord(id)} --to ${to} --yes`;
}

export function sinksOf(
  plan: Plan,
  { id }: PlannedStage,
): readonly PlannedStage[] {
  return stagesBehind(plan, [id])
    .filter(({ config }) => config.stageType === StageType.Sink);
}

/** Why these sinks must not get settled records. */
export function rewindRefusal(
  { config }: Plan,
  sinks: readonly PlannedStage[],
): string | undefined {
  const mirror = sinks.find(({ options }) => isMirror(options));
  return mirror &&
    `the mirror ${
      nameOf(mirror)
    } takes each change only once. To copy its tables again, run "conveyor recopy ${
      shellWord(shownId(config))
    }". Name the other sinks with --only`;
}

/** Says why settled records will not replace what a sink has. `isExactlyOnce` is what its service has stated. */
export function repeatWarning(
  sink: PlannedStage,
  isExactlyOnce: boolean,
): string | undefined {
  const { totals, dropsRepeats, keyScope, onlyInserts } = sink.facts;
  const stage = `Stage ${nameOf(sink)}`;
  const update = "set on_conflict: update, apply, and reset again";
  if (totals) {
    return `${stage} drops repeats, so its totals will not change for events that it has counted. To count them again, give it a new table, and reset again`;
  }
  if (onlyInserts) {
    return `${stage} has no "on_conflict", so a record that it has makes a second row, or a dead letter. To replace rows, give it a "key", ${update}`;
  }
  if (dropsRepeats || isExactlyOnce) {
    const advice = sink.facts.table ? `. To replace rows, ${update}` : "";
    return `${stage} drops repeats, so the records that it has will not change${advice}`;
  }
  return keyScope && dropsRepeats === undefined
    ? `${stage} sends the same idempotency keys as before. If its target drops repeats, the records that it has will not change`
    : undefined;
}
