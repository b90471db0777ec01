/** The cluster notes which mirrors may have a guard at their target, because a target that is away cannot tell. */
import type { StageMemory } from "../../../connectors/shared/contract/contract.ts";
import type { GuardNote } from "../../../connectors/shared/cutover/row_proofs.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { noteIn } from "./gap_checkpoints.ts";

/** Later versions must read this note. It is empty after the guard was removed. */
const name = "guard";

export function guardNoteIn(memory: StageMemory): GuardNote {
  const isSet = async () => Boolean(await memory.load(name));
  return {
    isSet,
    set: async (value) => {
      if (value !== await isSet()) await memory.save(name, value ? "yes" : "");
    },
  };
}

/** The ids of the stages with that note. The notes end with their pipeline, so `delete` asks first. */
export function guardedStages(state: State, plan: Plan): string[] {
  const { id: pipelineId, stages } = plan.config;
  return stages.map(({ id }) => id).filter((stageId) =>
    noteIn(state, { pipelineId, stageId }, name)
  );
}
