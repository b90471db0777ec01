/** The reasons to refuse a reset of offsets. */
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import type { Plan } from "../plan.ts";

/** Why a reset cannot make this source of the pipeline read again. Undefined if it can. */
export function resetRefusal(
  { config, stages }: Plan,
  sourceId: string,
): string | undefined {
  return stages.find(({ id }) => hostedName(config.id, id) === sourceId)
    ?.facts.cannotGoBack;
}
