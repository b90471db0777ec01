/** Finds the sources that get no acks, because a stage of another pipeline is stuck with their records. */
import { relatedNames, relatedStep } from "../../base/related.ts";
import type { Finding } from "../../core/monitoring/problems/finding.ts";
import type {
  Holder,
  SharedWaits,
} from "../../core/flow/admission/shared_waits.ts";
import { reachedFrom } from "./held_sinks.ts";
import { hangs } from "./stage_finder.ts";

export function* heldSources(
  waits: SharedWaits,
  shownId: (pipelineId: string) => string,
): Iterable<Finding> {
  for (const [{ run, settings }, holders] of waits) {
    const holder = holders.find(waitsForRepair);
    if (holder === undefined) continue;
    const names = [shownId(holder.run.pipeline.id)];
    yield {
      kind: "source_held",
      pipeline: run.pipeline.id,
      stage: settings.id,
      text: "The source is held up by another pipeline that reads it",
      detail: "a stage of that pipeline is stuck",
      nextStep: `Repair that pipeline. To see its problem, ${
        relatedStep("problems")
      }`,
      related: [
        relatedNames("pipeline", names),
        relatedNames("pipeline", names, "problems"),
      ],
    };
  }
}

/** Records also wait before a stuck stage, once its queue is full. */
function waitsForRepair(holder: Holder): boolean {
  return reachedFrom(holder.run.stages, holder.stage).values().some((stage) =>
    stage.buffered > 0 &&
    (stage.trouble ? !stage.isGivenUp : hangs(stage.facts))
  );
}
