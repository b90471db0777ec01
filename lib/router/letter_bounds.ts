/** Where the dead letters of a pipeline are stored, and how many. */
import type { State } from "../metadata/state/state.ts";
import { storedPlan } from "../plan/stored_plan.ts";
import type { LetterBounds } from "../records/flow/ports.ts";

/** For a pipeline that was deleted. */
const builtIn: LetterBounds = {
  sinkService: "",
  recordsMax: undefined,
  ageMsMax: undefined,
};

export function letterBoundsOf(
  { pipelines }: Pick<State, "pipelines">,
  pipelineId: string,
): LetterBounds {
  const pipeline = pipelines.get(pipelineId);
  return (pipeline && storedPlan(pipeline).pipeline)?.deadLetter ?? builtIn;
}
