/** Sets a record aside if the flow of this router or sidecar holds it. */
import type {
  SetAsideRequest,
  SetAsideResult,
} from "../../../proto/messages/dead_letters.ts";
import { Code, ConveyorError, messageOf, quote } from "../../base/errors.ts";
import type { Flow } from "../../core/flow/front/flow.ts";

/** Takes the stored id of the pipeline. The result has no stage if no stage here holds the record. */
export async function setAsideHere(
  flow: Pick<Flow, "usedRuns">,
  { pipelineId, recordName }: SetAsideRequest,
): Promise<SetAsideResult> {
  const stages = flow.usedRuns
    .filter(({ pipeline }) => pipeline.id === pipelineId)
    .flatMap(({ stages }) => stages);
  for (const { settings: { id: stageId }, counters, held } of stages) {
    if (counters.namesSetAside?.includes(recordName)) {
      return { stageId, isRepeat: true };
    }
    const record = held.find(({ name }) => name === recordName);
    if (record === undefined) continue;
    const isSetAside = await record.setAside().catch((cause) => {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot set aside record ${
          quote(recordName)
        }, so its stage still holds it. ${messageOf(cause)}`,
        { cause },
      );
    });
    return { stageId: isSetAside ? stageId : "", isRepeat: false };
  }
  return { stageId: "", isRepeat: false };
}
