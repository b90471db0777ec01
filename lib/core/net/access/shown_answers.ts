// Pure
/** The part of an answer that a limited token may see. Lists with pages or a bound are limited by their handlers. */
import type {
  GetGroupOffsetsResponse,
  GetPipelineCheckpointsResponse,
} from "../../../../proto/messages/checkpoint.ts";
import type { Watermark } from "../../../../proto/messages/common.ts";
import type {
  CancelReplayResponse,
  DeadLetter,
  FoundDeadLetters,
  ReplayJobs,
} from "../../../../proto/messages/dead_letters.ts";
import type { ChangePipelinesResponse } from "../../../../proto/messages/joint_changes.ts";
import type {
  GetServiceEndpointsResponse,
  ListServicesResponse,
  RegisteredService,
  ServiceEvent,
} from "../../../../proto/messages/registry.ts";
import type {
  DisablePipelineResponse,
  GetClusterStatusResponse,
  GetMetricsResponse,
  GetPipelineResponse,
  ListPipelinesResponse,
  PipelineStatus,
  StageStatus,
} from "../../../../proto/messages/router.ts";
import type {
  StageErrors,
  TailResponse,
} from "../../../../proto/messages/tail.ts";
import {
  RecordState,
  type RecordTrace,
} from "../../../../proto/messages/trace.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { Reach } from "./reach.ts";
import {
  hiddenName,
  shownProcess,
  shownRelated,
  shownSentence,
} from "./shown_sentences.ts";

export function pipeline(
  answer: GetPipelineResponse,
  reach: Reach,
): GetPipelineResponse {
  return { ...answer, status: answer.status && statusOf(answer.status, reach) };
}

export function pipelines(
  answer: ListPipelinesResponse,
  reach: Reach,
): ListPipelinesResponse {
  const statuses = answer.statuses.map((each) => statusOf(each, reach));
  return { ...answer, statuses };
}

function statusOf(status: PipelineStatus, reach: Reach): PipelineStatus {
  const shown = (stages: Readonly<Record<string, StageStatus>>) =>
    Object.fromEntries(
      Object.entries(stages).map(([id, stage]) => [id, {
        ...stage,
        trouble: shownSentence(stage.trouble, reach),
        related: shownRelated(stage.related, reach),
      }]),
    );
  return {
    ...status,
    stageStatuses: shown(status.stageStatuses),
    sidecarStatuses: shown(status.sidecarStatuses),
  };
}

/** A place is a process and its address. */
export function disabled(
  answer: DisablePipelineResponse,
  reach: Reach,
): DisablePipelineResponse {
  const pending = answer.pending.map((each) => {
    const process = each.place.replace(/ at \S*$/, "");
    return reach.hasProcess(process)
      ? each
      : { ...each, place: shownProcess(process, reach) };
  });
  return { ...answer, pending };
}

export function changes(
  answer: ChangePipelinesResponse,
  reach: Reach,
): ChangePipelinesResponse {
  return {
    ...answer,
    disabled: answer.disabled.map((each) => disabled(each, reach)),
  };
}

/** `shownProblems` has limited the problems. The reason against going back is about the pipelines of all teams. */
export function cluster(answer: GetClusterStatusResponse): object {
  const { wayBack } = answer;
  return { ...members(answer), wayBack: wayBack && { ...wayBack, reason: "" } };
}

/** The note on an absent router lists its dead letters and files, of all teams. */
export function members(answer: { readonly nodes: readonly object[] }): object {
  const nodes = answer.nodes.map((node) => ({ ...node, note: undefined }));
  return { ...answer, nodes };
}

export function stageErrors(
  { errors, stuck }: StageErrors,
  reach: Reach,
): StageErrors {
  return {
    errors: errors.map((each) => withShownReason(each, reach)),
    stuck: stuck && withShownReason(stuck, reach),
  };
}

export function letterGroups(
  answer: FoundDeadLetters,
  reach: Reach,
): FoundDeadLetters {
  return {
    ...answer,
    groups: answer.groups.map((each) => withShownReason(each, reach)),
  };
}

function withShownReason<Part extends { readonly reason: string }>(
  part: Part,
  reach: Reach,
): Part {
  return { ...part, reason: shownSentence(part.reason, reach) };
}

/** A dead letter, the result of its replay, or a replay job. */
export function failed<
  Answer extends {
    readonly errorMessage: string;
    readonly firstError?: string | undefined;
  },
>(answer: Answer, reach: Reach | undefined): Answer {
  const { errorMessage, firstError } = answer;
  return {
    ...answer,
    errorMessage: shownSentence(errorMessage, reach),
    ...firstError && { firstError: shownSentence(firstError, reach) },
  };
}

export function replayJobs({ jobs }: ReplayJobs, reach: Reach): ReplayJobs {
  return { jobs: jobs.map((job) => failed(job, reach)) };
}

export function cancelledReplay(
  { job }: CancelReplayResponse,
  reach: Reach,
): CancelReplayResponse {
  return { job: job && failed(job, reach) };
}

export function services(
  answer: ListServicesResponse,
  reach: Reach,
): ListServicesResponse {
  const shown = answer.services.flatMap((each) => service(each, reach) ?? []);
  return { ...answer, services: shown };
}

/** An event without a service ends the first list of a watch. */
export function serviceEvent(
  event: ServiceEvent,
  reach: Reach,
): ServiceEvent | undefined {
  if (event.service === undefined) return event;
  const shown = service(event.service, reach);
  return shown && { ...event, service: shown };
}

function service(
  found: RegisteredService,
  reach: Reach,
): RegisteredService | undefined {
  const { identity, pod } = found;
  if (!reach.has(identity?.name ?? "")) return undefined;
  if (pod === undefined || reach.has(pod.sidecarId)) return found;
  return { ...found, pod: { ...pod, sidecarId: hiddenName } };
}

export function endpoints(
  answer: GetServiceEndpointsResponse,
  reach: Reach,
): GetServiceEndpointsResponse {
  const shown = answer.endpoints.filter(({ serviceId }) =>
    reach.hasServiceWithId(serviceId)
  );
  return { ...answer, endpoints: shown };
}

interface Watermarks {
  readonly watermarks?: readonly Watermark[];
  readonly globalWatermark?: Watermark | undefined;
  readonly currentGlobalWatermark?: Watermark | undefined;
}

/** Leaves out the watermarks of sources out of reach, also a global one. */
export function watermarks<Answer extends Watermarks>(
  answer: Answer,
  reach: Reach,
): Answer {
  const own = (global: Watermark) =>
    reach.has(global.sourceId) ? global : undefined;
  const { watermarks, globalWatermark, currentGlobalWatermark } = answer;
  return {
    ...answer,
    ...watermarks &&
      { watermarks: watermarks.filter(({ sourceId }) => reach.has(sourceId)) },
    ...globalWatermark && { globalWatermark: own(globalWatermark) },
    ...currentGlobalWatermark &&
      { currentGlobalWatermark: own(currentGlobalWatermark) },
  };
}

export function offsets<Answer extends GetGroupOffsetsResponse>(
  answer: Answer,
  reach: Reach,
): Answer {
  const sourceOffsets = withKeys(answer.sourceOffsets, (id) => reach.has(id));
  return { ...answer, sourceOffsets };
}

export function pipelineCheckpoints(
  answer: GetPipelineCheckpointsResponse,
  reach: Reach,
): GetPipelineCheckpointsResponse {
  return {
    ...watermarks(offsets(answer, reach), reach),
    serviceCheckpoints: answer.serviceCheckpoints.filter(({ serviceId }) =>
      reach.has(serviceId, "checkpoint")
    ),
  };
}

/** The request has only the id of the letter. */
export function deadLetter(letter: DeadLetter, reach: Reach): DeadLetter {
  if (reach.has(letter.pipelineId, "pipeline")) return failed(letter, reach);
  throw new ConveyorError(
    Code.NotFound,
    `Cannot find dead letter ${
      quote(letter.deadLetterId)
    } in the pipelines ${reach.patterns}`,
  );
}

/** While another pipeline has the record, no place says "settled". Without the state there, the record would seem lost. */
export function trace(
  answer: RecordTrace,
  reach: Reach,
): MessageInit<RecordTrace> {
  const { own = [], foreign = [] } = Object.groupBy(
    answer.places,
    ({ pipelineId: id }) =>
      id === "" || reach.has(id, "pipeline") ? "own" : "foreign",
  );
  const states = new Set(foreign.map(({ state }) => state))
    .difference(new Set([RecordState.Settled, RecordState.Refused]));
  return {
    places: [
      ...own.map((place) => ({
        ...withShownReason(place, reach),
        process: shownProcess(place.process, reach),
      })),
      ...Array.from(states, (state) => ({ state, pipelineId: hiddenName })),
    ],
    unanswered: withKeys(answer.unanswered, (each) => reach.hasProcess(each)),
  };
}

export function tail(answer: TailResponse, reach: Reach): TailResponse {
  const { sidecarId } = answer;
  if (!sidecarId || reach.has(sidecarId)) return answer;
  return { ...answer, sidecarId: hiddenName };
}

export function metrics(
  answer: GetMetricsResponse,
  reach: Reach,
): GetMetricsResponse {
  const isShown = (series: string) => showsSeries(series, reach);
  return { metrics: withKeys(answer.metrics, isShown) };
}

/** Labels that never hold a user's name. A series with an unknown label is hidden. */
const namelessLabels: ReadonlySet<string> = new Set(
  ["kind", "le", "reason", "severity", "unit", "use", "version"],
);

/** True if a series such as `name{pipeline="shop"}` is about a thing in reach, or about nobody's. */
export function showsSeries(series: string, reach: Reach): boolean {
  const labels = new Map<string, string>();
  for (
    const [, name = "", value = ""] of series.matchAll(
      /(\w+)="((?:[^"\\]|\\.)*)"/g,
    )
  ) {
    if (value !== "") labels.set(name, value.replace(/\\(["\\])/g, "$1"));
  }
  const pipeline = labels.get("pipeline"), service = labels.get("service");
  if (pipeline !== undefined) return reach.has(pipeline, "pipeline");
  if (service !== undefined) return reach.has(service);
  return labels.keys().every((name) => namelessLabels.has(name));
}

function withKeys<Value>(
  map: Readonly<Record<string, Value>>,
  isKept: (key: string) => boolean,
): Record<string, Value> {
  return Object.fromEntries(Object.entries(map).filter(([key]) => isKept(key)));
}
