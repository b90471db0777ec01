/** Finds the stages whose `on_error` a sidecar ignores. Sidecars come and go, so `apply` cannot refuse the option for them. */
import type { State } from "../../metadata/state/state.ts";
import type { Finding } from "../../monitor/problems/finding.ts";
import { onErrorLevel } from "../../plan/pipeline_level.ts";
import { configOf } from "../../plan/stored_plan.ts";

export function* ignoredOptions(
  { assignments, pipelines }: Pick<State, "assignments" | "pipelines">,
  sidecarId: string,
  level: number,
): Iterable<Finding> {
  if (level >= onErrorLevel) return;
  const subject = `sidecar ${sidecarId}`;
  for (const { assignment } of assignments.of(sidecarId)) {
    const { pipelineId, stages } = assignment;
    const pipeline = pipelines.get(pipelineId);
    if (!pipeline) continue;
    for (const { id, onError } of configOf(pipeline).stages) {
      const isLocal = stages.some((it) =>
        it.stageId === id && it.localEndpoint
      );
      if (!onError || !isLocal) continue;
      yield {
        kind: "pipeline_invalid",
        pipeline: pipelineId,
        stage: id,
        subject,
        text: `The version of ${subject} ignores "on_error"`,
        nextStep: `Upgrade ${subject}`,
      };
    }
  }
}
