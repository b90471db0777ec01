/** Two routers compare this digest before one runs a call of the other's stage. */
import { digest } from "../../connector/digest.ts";
import type { HostedStage } from "../../plan/hosted_stages.ts";

const digests = new WeakMap<HostedStage, string>();

export function digestOf(stage: HostedStage): string {
  const known = digests.get(stage) ?? digest([JSON.stringify(formOf(stage))]);
  digests.set(stage, known);
  return known;
}

/** The settings in the form from which a router of 0.1.3 makes the same digest. */
function formOf(stage: HostedStage): object {
  if (stage.kind !== "function") return stage;
  const { onError, keptForConfig, pipelineId, stageId, ...settings } = stage;
  const stated = onError && { hasOnError: true, keptForConfig };
  return { ...settings, ...stated, pipelineId, stageId };
}
