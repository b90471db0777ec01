/**
 * Puts the ids that operators see around the services, which know only stored ids. Routers send each other
 * stored ids in tails and traces, so those calls pass unchanged.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type { PipelineStatus } from "../../../proto/messages/router.ts";
import { ConveyorError, quote } from "../../base/errors.ts";
import type { ReplicatedState } from "../../core/cluster/consensus/replicated_state.ts";
import type { PipelinesView } from "../../core/cluster/state/pipelines.ts";
import { isMirror } from "../../connectors/shared/mirror/options.ts";
import type { Metric, MetricSource } from "../../core/monitoring/sample.ts";
import type { CallContext } from "../../core/net/rpc/handler.ts";
import {
  Ids,
  shownIds,
  storedIds,
  storedSourceId,
} from "../../pipelines/plan/shown_ids.ts";
import type { ClusterTraces } from "../status/cluster_traces.ts";
import type { CheckpointHandler } from "./checkpoint/checkpoint_handler.ts";
import type { TailHandler } from "./admin/tail_handler.ts";
import type { Plan } from "../../pipelines/plan/plan.ts";
import { meantSource } from "../../pipelines/plan/checks/rewind_checks.ts";

/** A restore replaces the parts of the state, so they are read at each call. */
export interface HasPipelines {
  readonly pipelines: PipelinesView;
}

interface Place {
  readonly pipelineId?: string | undefined;
  readonly stageId?: string | undefined;
}

export function shownPlace<Named extends Place>(
  { pipelines }: HasPipelines,
  place: Named,
): Named {
  return placeIn(shownIds(pipelines, place.pipelineId ?? ""), place);
}

export function storedPlace<Named extends Place>(
  { pipelines }: HasPipelines,
  place: Named,
): Named {
  return placeIn(storedIds(pipelines, place.pipelineId ?? ""), place);
}

function placeIn<Named extends Place>(ids: Ids, place: Named): Named {
  return {
    ...place,
    ...place.pipelineId && { pipelineId: ids.pipelineId },
    ...place.stageId && { stageId: ids.stage(place.stageId) },
  };
}

/** The router writes these fields, and can name ids there. Other fields hold a user's keys, names, SQL or errors. */
const messageFields: ReadonlySet<string> = new Set([
  "activity",
  "leftOut",
  "reason",
  "summary",
  "waitsFor",
  "warning",
  "warnings",
  "wayOut",
  "what",
]);

/** An answer about one pipeline, with shown ids in each `stageId` and in the router's messages. */
export function shownAnswer<Answer>(ids: Ids, answer: Answer): Answer {
  const shown = (value: unknown, name = ""): unknown => {
    if (typeof value === "string") {
      if (name === "stageId") return ids.stage(value);
      return messageFields.has(name) ? ids.text(value) : value;
    }
    if (Array.isArray(value)) return value.map((each) => shown(each, name));
    if (!value || typeof value !== "object" || ArrayBuffer.isView(value)) {
      return value;
    }
    // The keys of `leftOut` are names of tables.
    const fieldOf = (key: string) => name === "leftOut" ? name : key;
    return Object.fromEntries(
      Object.entries(value).map((
        [key, each],
      ) => [key, shown(each, fieldOf(key))]),
    );
  };
  return ids.areSame ? answer : shown(answer) as Answer;
}

/** The same for a stream of answers, and for its error. */
export async function* shownStream<Answer>(
  { config }: Plan,
  answers: AsyncIterable<Answer>,
): AsyncGenerator<Answer> {
  const ids = Ids.showing(config);
  try {
    for await (const answer of answers) yield shownAnswer(ids, answer);
  } catch (cause) {
    if (ids.areSame || !(cause instanceof ConveyorError)) throw cause;
    const { code, message, details } = cause;
    throw new ConveyorError(code, ids.text(message), { details, cause });
  }
}

export function shownStatus(
  plan: Plan,
  status: MessageInit<PipelineStatus>,
): MessageInit<PipelineStatus> {
  const ids = Ids.showing(plan.config);
  const stages = { ...status.stageStatuses };
  for (const [id, stage] of Object.entries(stages)) {
    if (!stage?.trouble) continue;
    const options = plan.stages.find((each) => each.id === id)?.options;
    // The router advises a command at a mirror or a gap. Other trouble can have the words of a service or a function.
    const trouble = isMirror(options) || status.gaps?.[id]
      ? ids.text(stage.trouble)
      : ids.withPipeline(stage.trouble);
    stages[id] = { ...stage, trouble };
  }
  return shownAnswer(ids, {
    ...status,
    stageStatuses: ids.keys(stages),
    sidecarStatuses: ids.keys(status.sidecarStatuses),
    gaps: ids.keys(status.gaps),
    mirrors: ids.keys(status.mirrors),
    lags: ids.keys(status.lags),
    deadLetters: ids.keys(status.deadLetters),
  });
}

export function shownMetrics(
  state: HasPipelines,
  source: MetricSource,
): MetricSource {
  const shown = (metric: Metric): Metric => ({
    ...metric,
    samples: metric.samples.map((sample) => {
      const { pipeline = "", stage } = sample.labels;
      if (!state.pipelines.withRenames.has(pipeline)) return sample;
      const ids = shownIds(state.pipelines, pipeline);
      const labels = {
        ...sample.labels,
        pipeline: ids.pipelineId,
        ...stage && { stage: ids.stage(stage) },
      };
      return { ...sample, labels };
    }),
  });
  return () =>
    state.pipelines.withRenames.size === 0
      ? source()
      : Array.from(source(), shown);
}

export function shownTails(
  replicated: ReplicatedState,
  tails: TailHandler,
): Pick<TailHandler, "tail"> {
  return {
    async *tail(request, context) {
      const stored = request.thisRouterOnly
        ? request
        : storedPlace(await replicated.upToDate(context.signal), request);
      yield* tails.tail(stored, context);
    },
  };
}

export function shownTraces(
  state: HasPipelines,
  traces: ClusterTraces,
): Pick<ClusterTraces, "traceRecord"> {
  return {
    async traceRecord(request, context) {
      if (request.local) return await traces.traceRecord(request, context);
      const sourceId = storedSourceId(state.pipelines, request.sourceId);
      const trace = await traces.traceRecord({ ...request, sourceId }, context);
      const places = trace.places?.map((each) => shownPlace(state, each));
      return { ...trace, places };
    },
  };
}

/** The methods behind `offsets`. */
export function shownOffsets(
  replicated: ReplicatedState,
  handler: CheckpointHandler,
): Pick<CheckpointHandler, keyof CheckpointHandler> {
  const bySource =
    <Request extends { readonly sourceId: string }, Answer>(
      method: (request: Request, call: CallContext) => Answer | Promise<Answer>,
      isReset = false,
    ) =>
    async (request: Request, call: CallContext): Promise<Answer> => {
      if (!request.sourceId.includes("/")) return await method(request, call);
      const { pipelines } = await replicated.upToDate(call.signal);
      const sourceId = meantSource(pipelines, request.sourceId, isReset);
      try {
        return await method({ ...request, sourceId }, call);
      } catch (cause) {
        const isRenamed = sourceId !== request.sourceId;
        if (!isRenamed || !(cause instanceof ConveyorError)) throw cause;
        const { code, message, details } = cause;
        const shown = message.split(quote(sourceId)).join(
          quote(request.sourceId),
        );
        throw new ConveyorError(code, shown, { details, cause });
      }
    };
  return {
    ...handler,
    getSourceOffset: bySource(handler.getSourceOffset),
    resetSourceOffset: bySource(handler.resetSourceOffset, true),
    resetSourceToTime: bySource(handler.resetSourceToTime, true),
    resetSourceForSinks: bySource(handler.resetSourceForSinks, true),
    skipRefusedRecords: bySource(handler.skipRefusedRecords),
    getWatermark: bySource(handler.getWatermark),
    getPipelineCheckpoints: (request, call) =>
      handler.getPipelineCheckpoints(
        storedPlace(replicated.state, request),
        call,
      ),
  };
}
