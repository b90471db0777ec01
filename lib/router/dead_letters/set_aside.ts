/**
 * Sets a held record aside, wherever it is. The name of a record does not say which process holds it, so the called
 * router asks all routers, and the sidecars of the pipeline. It needs no leader.
 */
import type {
  SetAsideRequest,
  SetAsideResult,
} from "../../../proto/messages/dead_letters.ts";
import { rawMethod } from "../../../proto/service.ts";
import { sidecarDataService } from "../../../proto/services.ts";
import { abortable } from "../../base/abortable.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  quote,
} from "../../base/errors.ts";
import { shellWord } from "../../base/option_words.ts";
import { requiredString } from "../../base/options.ts";
import {
  type RouterPlace,
  sidecarCallee,
} from "../../core/cluster/consensus/other_routers.ts";
import { runningPlaces } from "../../core/cluster/state/sidecar_reach.ts";
import { ChannelPool } from "../../core/net/channel_pool.ts";
import type { Dial } from "../../core/net/rpc/dial.ts";
import type { CallContext } from "../../core/net/rpc/handler.ts";
import { mirrorStages } from "../../pipelines/plan/mirror_paths.ts";
import { shownIds } from "../../pipelines/plan/shown_ids.ts";
import { storedPlan } from "../../pipelines/plan/stored_plan.ts";
import type { Flow } from "../../core/flow/front/flow.ts";
import {
  attemptTimeoutMsMax,
  serviceConnectTimeoutMs,
} from "../../core/limits.ts";
import { askRouters } from "../ask_routers.ts";
import { askSidecars } from "../ask_sidecars.ts";
import { audit } from "../handlers/audit.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import { shownProcess } from "../../core/net/access/shown_sentences.ts";
import { setAsideHere } from "./set_aside_here.ts";

const method = sidecarDataService.methods.setAsideHere;

export interface SetAsideParts extends RouterPlace {
  readonly flow: Pick<Flow, "usedRuns">;
  readonly dial: Dial;
}

export type SetAside = (
  request: SetAsideRequest,
  context: CallContext,
) => Promise<SetAsideResult>;

interface Answer {
  /** "router 2". */
  readonly place: string;
  readonly result: SetAsideResult | ConveyorError;
}

export async function setAside(
  parts: SetAsideParts,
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

async function askAll(
  parts: SetAsideParts,
  stored: SetAsideRequest,
  signal: AbortSignal,
): Promise<readonly Answer[]> {
  const { nodeId, flow, dial, replicated: { state } } = parts;
  await using kept = new ChannelPool({
    ...dial,
    connectTimeoutMs: serviceConnectTimeoutMs,
  });
  const question = {
    method: rawMethod(method),
    request: method.request.encode(stored),
    // The process waits for the record's running call.
    timeoutMs: attemptTimeoutMsMax,
    dial,
    kept,
  };
  const pods = runningPlaces(state, stored.pipelineId)
    .flatMap(({ sidecarId }) => state.sidecars.get(sidecarId) ?? []);
  const callees = [...new Set(pods)].map((pod) => sidecarCallee(parts, pod));
  const [own, routers, sidecars] = await abortable(
    Promise.all([
      setAsideHere(flow, stored).catch(asConveyorError),
      askRouters(parts, question, signal, { includeExpired: true }),
      askSidecars(callees, question),
    ]),
    signal,
  );
  return [
    { place: `router ${nodeId}`, result: own },
    ...routers.map((it) => answerOf(`router ${it.nodeId}`, it.answer)),
    ...sidecars.map((it) => answerOf(`sidecar ${it.sidecarId}`, it.answer)),
  ];
}

function answerOf(place: string, answer: Uint8Array | ConveyorError): Answer {
  const isError = answer instanceof ConveyorError;
  return { place, result: isError ? answer : method.response.decode(answer) };
}

function failuresIn(
  answers: readonly Answer[],
  code?: Code,
): { place: string; error: ConveyorError }[] {
  return answers.flatMap(({ place, result: error }) =>
    error instanceof ConveyorError && error.code === (code ?? error.code)
      ? { place, error }
      : []
  );
}

/** The error if no process has answered that it holds the record. */
function missing(
  request: SetAsideRequest,
  answers: readonly Answer[],
  reach: Reach | undefined,
): ConveyorError {
  const [silent] = failuresIn(answers);
  if (silent) {
    return refusal(
      request,
      `${
        shownProcess(silent.place, reach)
      } may hold it, but does not answer: ${silent.error.message}`,
      Code.Unavailable,
    );
  }
  return refusal(
    request,
    "no stage holds a record of this name. It has passed or is a dead letter, unless its source is just sending it again. " +
      `Run "conveyor problems ${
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
