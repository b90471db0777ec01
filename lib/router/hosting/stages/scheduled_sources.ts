/** What any router can do for a source with a schedule: show its runs, and ask for one. Both use the memory of its stage. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { SourceSchedule } from "../../../../proto/messages/router.ts";
import type { Pipeline } from "../../../../proto/messages/state.ts";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { durationOf, timestampOf } from "../../../base/wire_time.ts";
import type { StageName } from "../../../connectors/shared/contract/contract.ts";
import {
  type LastRun,
  lastRunIn,
  lastRunName,
  triggerName,
} from "../../../connectors/shared/schedule/last_run.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { Ids } from "../../../pipelines/plan/shown_ids.ts";
import { hostedPlans } from "../../../pipelines/plan/stored_plan.ts";
import { type GapState, noteIn } from "./gap_checkpoints.ts";
import type { ConnectorHost } from "./remote_driver.ts";

export function sourceSchedules(
  state: GapState,
  pipeline: Readonly<Pipeline>,
): MessageInit<SourceSchedule>[] {
  return hostedPlans([pipeline]).flatMap(scheduledIds).map((stageId) => {
    const stage = { pipelineId: pipeline.pipelineId, stageId };
    const last = lastRunOf(state, stage);
    if (last === undefined) return { stageId };
    const lastRun = timestampOf(last.startedMs);
    if (!pipeline.enabled) return { stageId, lastRun };
    if (last.gapMs) {
      return { stageId, lastRun, nextWithin: durationOf(last.gapMs) };
    }
    const triggerMs = Number(noteIn(state, stage, triggerName) ?? 0);
    const askedMs = triggerMs > last.trigger ? triggerMs : Infinity;
    const nextRun = timestampOf(Math.min(askedMs, last.nextMs));
    return { stageId, lastRun, nextRun };
  });
}

export function lastRunOf(
  state: GapState,
  stage: StageName,
): LastRun | undefined {
  return lastRunIn(noteIn(state, stage, lastRunName));
}

/** Asks for a run of one source, or of all if `wanted` is empty. Takes and returns the ids that operators see. */
export async function trigger(
  { memoryOf }: Pick<ConnectorHost, "memoryOf">,
  plan: Plan,
  wanted: string,
): Promise<readonly string[]> {
  const shown = Ids.showing(plan.config);
  const refusal = (reason: string) =>
    new ConveyorError(
      Code.FailedPrecondition,
      `Cannot start a run of ${quote(shown.pipelineId)}: ${reason}`,
    );
  const stageIds = scheduledIds(plan)
    .filter((id) => wanted === "" || shown.stage(id) === wanted);
  if (stageIds.length === 0) {
    const source = wanted ? `source ${quote(wanted)}` : "source";
    throw refusal(`it has no ${source} with "every" or "cron"`);
  }
  if (!plan.config.enabled) throw refusal("the pipeline is disabled");
  for (const stageId of stageIds) {
    const memory = memoryOf({ pipelineId: plan.config.id, stageId });
    // The restore of a backup would take a mere count back.
    const before = Number(await memory.load(triggerName) ?? 0);
    const triggerMs = Math.max(before + 1, Math.floor(systemClock.nowMs()));
    await memory.save(triggerName, `${triggerMs}`);
  }
  return stageIds.map((id) => shown.stage(id));
}

function scheduledIds({ stages }: Plan): string[] {
  return stages.filter(({ facts }) => facts.isScheduled).map(({ id }) => id);
}
