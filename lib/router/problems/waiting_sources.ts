/** Tells of the sources that are read again only when their records in flight are settled. */
import { quote } from "../../base/errors.ts";
import type { Flow } from "../../core/flow/front/flow.ts";
import type { PipelineReport } from "../../core/flow/front/flow_report.ts";
import type { Finding } from "../../core/monitoring/problems/finding.ts";
import type { Plan } from "../../pipelines/plan/plan.ts";
import { nameOf } from "../../pipelines/plan/edits/effect.ts";
import { shownId } from "../../pipelines/plan/shown_ids.ts";
import { waitsAfterEdit } from "../hosting/stages/source_edits.ts";

/** With a record of this age, a stage that works counts as holding its source up. */
const holdsUpMs = 10_000;

/** The stored ids of the stages whose records will not be settled soon. */
export function holdingStages(report: PipelineReport | undefined): string[] {
  return [...report?.stages ?? []]
    .filter(([, { buffered, trouble, blocked, oldestMs, isHeldBack }]) =>
      buffered > 0 && !isHeldBack &&
      (trouble || blocked || oldestMs >= holdsUpMs)
    )
    .map(([id]) => id);
}

export function* waitingSources(
  sourceIds: Iterable<string>,
  flow: Pick<Flow, "entriesOfSource" | "report">,
  shownStage: (pipelineId: string, stageId: string) => string,
): Iterable<Finding> {
  for (const sourceId of sourceIds) {
    for (const { run: { pipeline }, stage } of flow.entriesOfSource(sourceId)) {
      const holding = holdingStages(flow.report(pipeline.id));
      if (holding.length === 0) continue;
      yield {
        kind: "source_held",
        pipeline: pipeline.id,
        stage: pipeline.stages[stage]!.id,
        subject: "records in flight",
        text:
          "The source reads on only when its records in flight are settled, so no sink gets new records",
        detail: waitAt(holding.map((id) => shownStage(pipeline.id, id))),
        nextStep: "Repair that stage, or let it catch up",
        isShownWithCause: true,
      };
    }
  }
}

/** For the answer to an edit. `holding` has the result of `holdingStages`. */
export function waitWarnings(
  before: Plan,
  plan: Plan,
  holding: readonly string[],
): string[] {
  // The sources before a buffer do not wait for its sinks.
  if (holding.length === 0 || plan.config.buffer) return [];
  const shown = before.stages.filter(({ id }) => holding.includes(id))
    .map(({ config }) => shownId(config));
  return plan.stages
    .filter((stage) => waitsAfterEdit(before, plan, stage.id))
    .map((stage) =>
      `Source ${
        nameOf(stage)
      } reads on only when its records in flight are settled, and ${
        waitAt(shown)
      }. Until then, no sink gets its new records`
    );
}

function waitAt(stageIds: readonly string[]): string {
  return `they wait at stage ${stageIds.map((id) => quote(id)).join(", ")}`;
}
