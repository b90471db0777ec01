/** Starts and cancels a replay for the page, and lists the replays of all routers. */
import type { ReplayJob } from "../../../proto/messages/dead_letters.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  quote,
} from "../../base/errors.ts";
import type { LogFields } from "../../base/log.ts";
import { requiredString } from "../../base/options.ts";
import { inTime } from "../../base/pause.ts";
import { msOf } from "../../base/wire_time.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import { shownSentence } from "../../core/net/access/shown_sentences.ts";
import type { CallContext } from "../../core/net/rpc/handler.ts";
import { forceField } from "../../pipelines/plan/replay_harms.ts";
import { plainSearch } from "../dead_letters/cluster_letter_handler.ts";
import { ofPipeline } from "./cluster_letters.ts";
import { filterOf, filtersOf, onRouters } from "./letter_selection.ts";
import type { Processes } from "./processes.ts";
import type { Query } from "./query.ts";
import type { ReplayList, ReplayView, StartedReplay } from "./types.ts";

/** Time for which the request for a replay waits for its end. The replay goes on after that. */
const replayAnswerMs = 5_000;

/**
 * Replays the dead letters that the query selects. The answer waits a moment, so that a short replay has its end in
 * it. FailedPrecondition asks the question that `force=true` confirms.
 */
export async function replayLetters(
  processes: Processes,
  query: Query,
  by: CallContext,
  selection: LogFields,
): Promise<StartedReplay> {
  const { signal, reach } = by;
  const { ids, warnings } = await ofPipeline(processes, query, signal, reach);
  const searches = [...ids].flatMap(([nodeId, own]) =>
    filtersOf(own).map((filter) => ({
      ...plainSearch,
      filter: { ...filter, nodeId: BigInt(nodeId) },
    }))
  );
  const force = query.text(forceField) === "true";
  const order = { searches, force, selection };
  const job = await processes.replayJobs
    .start({ ...order, fromSource: false, isFollowed: false }, by)
    .catch((error) => Promise.reject(asQuestion(error)));
  await inTime(replayAnswerMs, job.ended);
  return { ...viewOf(job.progress, reach), warnings };
}

export async function listReplays(
  processes: Processes,
  query: Query,
  { signal: closing, reach }: CallContext,
): Promise<ReplayList> {
  const filter = { ...filterOf([]), pipelineId: query.text("pipeline") };
  const replays: ReplayView[] = [];
  const ask = async (nodeId: number, signal: AbortSignal): Promise<void> => {
    const jobs = await processes.replays(nodeId, filter, { signal, reach });
    replays.push(...jobs.map((job) => viewOf(job, reach)));
  };
  const warnings = await onRouters(processes.routerIds, closing, ask);
  return { replays: replays.sort((a, b) => b.startMs - a.startMs), warnings };
}

/** Lets the replay that the query names start no further dead letters. */
export async function cancelReplay(
  processes: Processes,
  query: Query,
  by: CallContext,
): Promise<object> {
  const replayId = requiredString("replay", query.text("replay"));
  const filter = { ...filterOf([]), pipelineId: query.text("pipeline") };
  let isFound = false;
  const ask = async (nodeId: number): Promise<void> => {
    const job = await processes.cancelReplay(nodeId, { replayId, filter }, by);
    if (job) isFound = true;
  };
  const [failure] = await onRouters(processes.routerIds, by.signal, ask);
  if (isFound) return {};
  throw failure === undefined
    ? new ConveyorError(Code.NotFound, `There is no replay ${quote(replayId)}`)
    : new ConveyorError(Code.Unavailable, failure);
}

/** The page has no flags, so it gets only the harm. */
function asQuestion(cause: unknown): unknown {
  const { code, details } = asConveyorError(cause);
  const harm = details.find(({ field }) => field === forceField);
  return harm ? new ConveyorError(code, `The ${harm.description}.`) : cause;
}

function viewOf(job: ReplayJob, reach: Reach | undefined): ReplayView {
  const reasons = [job.stopReason, job.errorMessage].filter(Boolean);
  return {
    id: job.replayId,
    pipelines: job.pipelineIds,
    author: job.author,
    startMs: msOf(job.started) ?? 0,
    endMs: msOf(job.ended),
    settled: Number(job.settled),
    failed: Number(job.failed),
    inUse: Number(job.inUse),
    open: Number(job.open),
    isStopped: job.stopReason !== "",
    reasons: reasons.map((reason) => shownSentence(reason, reach)),
  };
}
