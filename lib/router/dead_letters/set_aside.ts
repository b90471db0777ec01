/** Sets a held record aside, wherever it is. */
import type {
  SetAsideRequest,
  SetAsideResult,
} from "../../../proto/messages/dead_letters.ts";
import { sidecarDataService } from "../../../proto/services.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { shellWord } from "../../base/option_words.ts";
import { requiredString } from "../../base/options.ts";
import type { CallContext } from "../../core/net/rpc/handler.ts";
import { mirrorStages } from "../../pipelines/plan/mirror_paths.ts";
import { shownIds } from "../../pipelines/plan/shown_ids.ts";
import { storedPlan } from "../../pipelines/plan/stored_plan.ts";
import { attemptTimeoutMsMax } from "../../core/limits.ts";
import { audit } from "../handlers/audit.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import {
  askHolders,
  failuresIn,
  type HolderAnswer,
  type HolderParts,
  notHeld,
  silentHolder,
} from "./ask_holders.ts";
import { setAsideHere } from "./set_aside_here.ts";

const method = sidecarDataService.methods.setAsideHere;

export type SetAside = (
  request: SetAsideRequest,
  context: CallContext,
) => Promise<SetAsideResult>;

export async function setAside(
  parts: HolderParts,
  request: SetAsideRequest,
  context: CallContext,
): Promise<SetAsideResult> {
  const { pipelines } = parts.replicated.state;
  const pipeline = requiredString("pipeline_id", request.pipelineId);
  const record = requiredString("record_name", request.recordName);
  const stored = pipelines.shownAs(pipeline);
  if (stored === undefined) {
    throw refusal(request, `there is no pipeline ${quote(pipeline)}`);
  }
  const { pipelineId } = stored, { signal } = context;
  const answers = await askAll(parts, { ...request, pipelineId }, signal)
    .catch((error) => {
      // The request stays with the process that holds the record.
      audit(context, "letters set-aside", {
        pipeline,
        record,
        outcome: "unknown",
      });
      throw error;
    });
  const [done] = answers
    .flatMap(({ result }) =>
      "stageId" in result && result.stageId ? result : []
    )
    .sort((a, b) => Number(a.isRepeat) - Number(b.isRepeat));
  const stage = shownIds(pipelines, pipelineId).stage(done?.stageId ?? "");
  if (done && !done.isRepeat) {
    audit(context, "letters set-aside", { pipeline, stage, record });
  }
  const [refused] = failuresIn(answers, Code.FailedPrecondition);
  if (refused) throw refused.error;
  if (done) return { ...done, stageId: stage };
  const isMirror = mirrorStages(storedPlan(stored)).size > 0;
  throw isMirror
    ? mirrorRefusal(request)
    : missing(request, answers, context.reach);
}

function askAll(
  parts: HolderParts,
  request: SetAsideRequest,
  signal: AbortSignal,
): Promise<readonly HolderAnswer<SetAsideResult>[]> {
  return askHolders(parts, {
    method,
    request,
    pipelineIds: [request.pipelineId],
    // The process waits for the record's running call.
    timeoutMs: attemptTimeoutMsMax,
    here: () => setAsideHere(parts.flow, request),
  }, signal);
}

/** The error if no process has answered that it holds the record. */
function missing(
  request: SetAsideRequest,
  answers: readonly HolderAnswer<unknown>[],
  reach: Reach | undefined,
): ConveyorError {
  const silent = silentHolder(answers, reach);
  if (silent) return refusal(request, silent, Code.Unavailable);
  return refusal(
    request,
    `${notHeld}. Run "conveyor problems ${
      shellWord(request.pipelineId)
    }" to see what is held now`,
  );
}

function mirrorRefusal(request: SetAsideRequest): ConveyorError {
  return refusal(
    request,
    "a mirror needs every record, and no other stage holds it. Mend the cause that the mirror's problem names",
    Code.FailedPrecondition,
  );
}

function refusal(
  { recordName }: SetAsideRequest,
  reason: string,
  code = Code.NotFound,
): ConveyorError {
  const message = `Cannot set aside record ${quote(recordName)}: ${reason}`;
  return new ConveyorError(code, message);
}
