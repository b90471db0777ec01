/** Sends the settled records of a buffer or a log again, to some sinks or to all. */
import type { ResetSourceToTimeResponse } from "../../../../proto/messages/checkpoint.ts";
import {
  Code,
  ConveyorError,
  hasCode,
  invalidArgument,
  quote,
} from "../../../base/errors.ts";
import { connectors, wordsOf } from "../../../connectors/connectors.ts";
import {
  connectorOf,
  findTime,
  sinceOf,
} from "../../hosting/stages/find_time.ts";
import type { ConnectorHost } from "../../hosting/stages/remote_driver.ts";
import {
  rewindCheckpoint,
  type RewindRequest,
  rewindRequests,
} from "../../hosting/stages/rewind_requests.ts";
import {
  presentCursor,
  savedCursor,
} from "../../hosting/stages/start_cursors.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import { nameOf } from "../../../pipelines/plan/edits/effect.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import type { PlannedStage } from "../../../pipelines/plan/reading.ts";
import { writtenId } from "../../../pipelines/plan/replay_start.ts";
import {
  keepsSettled,
  repeatWarning,
  resetCommand,
  rewindRefusal,
  sinksOf,
} from "../../../pipelines/plan/checks/rewind_checks.ts";
import { shownId } from "../../../pipelines/plan/shown_ids.ts";
import type { ServiceDirectory } from "../../../core/flow/ports.ts";
import { audit } from "../audit.ts";
import { nameFrom, requestIdOf } from "../request_id.ts";

export interface RewindParts {
  readonly replicated: ReplicatedState;
  readonly host?: ConnectorHost | undefined;
  readonly services?: Pick<ServiceDirectory, "replicas" | "source"> | undefined;
}

export interface WantedRewind {
  readonly sourceId: string;
  readonly partition?: number | undefined;
  /** Undefined for the beginning. */
  readonly time?: string | undefined;
  /** Shown ids. Undefined for all sinks. */
  readonly sinks?: readonly string[];
}

const beginning = "1970-01-01T00:00:00Z";
const farFuture = "2200-01-01T00:00:00Z";

/** Needs a state that is up to date. */
export async function rewind(
  parts: RewindParts,
  wanted: WantedRewind,
  context: CallContext,
): Promise<ResetSourceToTimeResponse> {
  const { replicated, host } = parts, { state } = replicated;
  const { sourceId, partition, time } = wanted;
  const { plan, source } = rewindable(replicated, wanted);
  const sinks = chosenSinks(plan, source, wanted);
  const { cursors, warning } = await findTime(host, state, {
    sourceId,
    partition,
    time: time ?? sinceOf(state, sourceId) ?? beginning,
  });
  const ends = dedupesBehindBuffer(plan)
    ? await findTime(host, state, { sourceId, partition, time: farFuture })
    : undefined;
  const starts = [...cursors].flatMap(([each, from]) => {
    const saved = presentCursor(state, sourceId, each);
    const end = ends?.cursors.get(each);
    return saved ? [[each, { epoch: saved.epoch, from, end }] as const] : [];
  });
  const request = {
    call: nameFrom(requestIdOf(context)),
    sinks: wanted.sinks && sinks.map(({ id }) => id),
    starts: Object.fromEntries(starts),
  };
  await store(replicated, sourceId, request, context.signal);
  audit(context, "offsets reset", {
    source: sourceId,
    ...wanted.sinks && { only: wanted.sinks.join() },
    to: time ?? "earliest",
  });
  const places = cursors.keys().map((each) => {
    const { cursor = "" } = presentCursor(state, sourceId, each) ?? {};
    return [each, wordsOf(cursor) ?? "at its beginning"];
  });
  return {
    cursors: Object.fromEntries(places),
    warnings: [
      ...sinks.map((sink) =>
        repeatWarning(sink, isExactlyOnce(parts, plan, sink))
      ),
      time === undefined ? sourceWarning(plan, source) : warning,
    ].filter((each) => each !== undefined),
  };
}

/** Throws unless the source is a buffer with `keep`, or has cursors with an order. */
function rewindable(
  { state }: ReplicatedState,
  { sourceId }: WantedRewind,
): { readonly plan: Plan; readonly source: PlannedStage } {
  const { plan, stage } = connectorOf(state, sourceId) ?? {};
  const source = plan?.stages.find(({ id }) =>
    id === writtenId(stage!.stageId)
  );
  const canRewind = plan?.config.buffer
    ? keepsSettled(plan) && source!.id !== stage!.stageId
    : source?.spec?.places;
  if (plan && source && canRewind) return { plan, source };
  const able = connectors.filter((each) => each.source?.places)
    .map(({ name }) => quote(name)).join(" or ");
  const isKnown = plan || state.offsets.list(sourceId).length > 0;
  throw refusal(
    sourceId,
    `only a ${able} source without a buffer, and a buffer with "keep", can send records to some sinks. ` +
      'Give the pipeline such a buffer, and name it as "PIPELINE/STAGE", with the id of its source stage',
    isKnown ? Code.FailedPrecondition : Code.NotFound,
  );
}

/** Such a stage must know which records can have passed it before, or it takes them for duplicates. */
function dedupesBehindBuffer({ config, pipeline }: Plan): boolean {
  return !!config.buffer &&
    pipeline!.stages.some(({ selector }) => selector.hosted?.kind === "dedupe");
}

function chosenSinks(
  plan: Plan,
  source: PlannedStage,
  { sourceId, sinks: names }: WantedRewind,
): readonly PlannedStage[] {
  const all = sinksOf(plan, source);
  const chosen = names?.map((name) => {
    const sink = all.find(({ config }) => shownId(config) === name);
    if (sink) return sink;
    const known = all.map(nameOf).join(", ");
    const rule = `must name one sink behind stage ${nameOf(source)} (${known})`;
    throw invalidArgument("only", rule, name);
  }) ?? all;
  const reason = rewindRefusal(plan, chosen);
  if (reason) throw refusal(sourceId, reason);
  return [...new Set(chosen)];
}

async function store(
  replicated: ReplicatedState,
  sourceId: string,
  request: Omit<RewindRequest, "id">,
  signal: AbortSignal,
): Promise<void> {
  const { state } = replicated;
  const isStored = () =>
    rewindRequests(state, sourceId).some(({ call }) => call === request.call);
  while (!isStored()) {
    const saveCheckpoint = rewindCheckpoint(
      state,
      sourceId,
      request,
      (partition) => savedCursor(state, sourceId, partition),
    );
    try {
      const action = `reset source ${quote(sourceId)}`;
      return void await replicated.change(action, { saveCheckpoint }, signal);
    } catch (error) {
      // Another reset was faster.
      if (!hasCode(error, Code.Aborted)) throw error;
    }
  }
}

function isExactlyOnce(
  { services }: RewindParts,
  { config, pipeline }: Plan,
  { id: stageId, index }: PlannedStage,
): boolean {
  const { selector } = pipeline!.stages[index]!;
  const stage = { pipelineId: config.id, stageId, selector, pulled: false };
  return !selector.hosted &&
    services?.replicas?.({ ...stage, kind: "sink" })?.dropsRepeats === true;
}

/** A source can have older records than its buffer. */
function sourceWarning(plan: Plan, stage: PlannedStage): string | undefined {
  const { input, cannotGoBack } = stage.facts;
  if (!plan.config.buffer || !stage.spec || !input || cannotGoBack) return;
  return `Only the records that the buffer keeps come again. To read the source itself again, for all sinks: ${
    resetCommand({ plan, stage })
  }`;
}

function refusal(
  sourceId: string,
  reason: string,
  code = Code.FailedPrecondition,
): ConveyorError {
  return new ConveyorError(
    code,
    `Cannot reset source ${quote(sourceId)}: ${reason}`,
  );
}
