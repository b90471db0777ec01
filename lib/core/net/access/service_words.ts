// Pure
/**
 * The words of a service, a function or a database can quote a record. So they need the right to see records, in
 * each answer of a router or sidecar, and on the dashboard. Other readers get the code, and the phrases that the router knows:
 *
 *   UNAVAILABLE: Cannot call "/…/WriteBatch": timeout at card 4111
 *   UNAVAILABLE, timeout (only an operator sees the whole error)
 */
import { codecOf } from "../../../../proto/codec.ts";
import type {
  ListServicesResponse,
  RegisteredService,
  ServiceEvent,
} from "../../../../proto/messages/registry.ts";
import type {
  GetClusterStatusResponse,
  GetPipelineResponse,
  ListedProblem,
  ListPipelinesResponse,
  PipelineStatus,
  ProblemReport,
  SourceLag,
  StageStatus,
} from "../../../../proto/messages/router.ts";
import type { GetActivityResponse } from "../../../../proto/messages/sidecar.ts";
import type { RecordTrace } from "../../../../proto/messages/trace.ts";
import { schema } from "../../../../proto/schema.ts";
import type { Method } from "../../../../proto/service.ts";
import { ownEntry } from "../../../base/own_entry.ts";
import type { ProblemKind } from "../../monitoring/problems/kinds.ts";
import {
  knownPhrases,
  withoutQuotedNames,
} from "../../monitoring/problems/usual_causes.ts";
import { usualWaits } from "../../records/table_waits.ts";

const note = "only an operator sees the whole error";

export function errorWithoutWords(message: string, code = ""): string {
  if (message === "") return "";
  const known = [code, ...knownPhrases(message)].filter(Boolean).join(", ");
  const cause = withoutQuotedNames(known);
  return cause === "" ? note : `${cause} (${note})`;
}

/** The router writes the sidecar and the code before the message. A dead letter's place has only a code. */
const troubleForm = /^(sidecar \S+: )?([\w.-]+)(?:: (.*))?$/s;

/** `trouble` is like `UNAVAILABLE: message`. */
export function troubleWithoutWords(trouble: string): string {
  const [, place = "", code, message] = troubleForm.exec(trouble) ?? [];
  if (code === undefined) return errorWithoutWords(trouble);
  return message ? place + errorWithoutWords(message, code) : trouble;
}

/** `wait` is what a table of a mirror waits for. */
export function waitWithoutWords(wait: string): string {
  const isUsual = Object.values<string>(usualWaits).includes(wait);
  return isUsual ? wait : errorWithoutWords(wait);
}

/** Their detail can be an error even if they have no code. */
const failureKinds: readonly ProblemKind[] = [
  "dead_letters_full",
  "stage_waiting",
  "record_blocked",
  "source_failing",
  "records_dropped",
  "data_left_out",
  "lag_unknown",
];

export function problemsWithoutWords(report: ProblemReport): ProblemReport {
  return {
    ...report,
    open: report.open.map(openProblem),
    ended: report.ended.map((problem) => ({
      ...problem,
      text: withoutQuotedNames(problem.text),
    })),
  };
}

function openProblem(problem: ListedProblem): ListedProblem {
  const { kind, code, detail } = problem;
  return code !== undefined || failureKinds.includes(kind as ProblemKind)
    ? { ...problem, detail: errorWithoutWords(detail, code) }
    : problem;
}

function stage(whole: StageStatus): StageStatus {
  return { ...whole, trouble: troubleWithoutWords(whole.trouble) };
}

function lag(whole: SourceLag): SourceLag {
  return { ...whole, error: errorWithoutWords(whole.error) };
}

function status(whole: PipelineStatus): PipelineStatus {
  return {
    ...whole,
    stageStatuses: mapValues(whole.stageStatuses, stage),
    sidecarStatuses: mapValues(whole.sidecarStatuses, stage),
    lags: mapValues(whole.lags, lag),
    mirrors: mapValues(whole.mirrors, (mirror) => ({
      ...mirror,
      tables: mirror.tables.map((table) => ({
        ...table,
        waitsFor: waitWithoutWords(table.waitsFor),
      })),
    })),
  };
}

function activity(whole: GetActivityResponse): GetActivityResponse {
  const { pipelines, problems, router } = whole;
  const lags = router?.lags.map((each) => ({
    ...each,
    lag: each.lag && lag(each.lag),
  })) ?? [];
  return {
    ...whole,
    pipelines: mapValues(pipelines, (each) => ({
      ...each,
      stages: mapValues(each.stages, stage),
    })),
    ...problems && { problems: problemsWithoutWords(problems) },
    ...router && { router: { ...router, lags } },
  };
}

function service(whole: RegisteredService): RegisteredService {
  const { health } = whole;
  if (health === undefined) return whole;
  const part = <Part extends { readonly message: string }>(each: Part) => ({
    ...each,
    message: errorWithoutWords(each.message),
  });
  const components = mapValues(health.components, part);
  return { ...whole, health: { ...part(health), components } };
}

function mapValues<Value>(
  map: Readonly<Record<string, Value>>,
  change: (value: Value) => Value,
): Record<string, Value> {
  return Object.fromEntries(
    Object.entries(map).map(([key, value]) => [key, change(value)]),
  );
}

/** The methods that have such words, and that a caller without the right to see records may call. */
const answers: Readonly<Record<string, (answer: never) => object>> = {
  "/conveyor.router.RouterAdmin/GetPipeline": (it: GetPipelineResponse) => ({
    ...it,
    ...it.status && { status: status(it.status) },
  }),
  "/conveyor.router.RouterAdmin/ListPipelines": (
    it: ListPipelinesResponse,
  ) => ({ ...it, statuses: it.statuses.map(status) }),
  "/conveyor.router.RouterAdmin/GetClusterStatus": (
    it: GetClusterStatusResponse,
  ) => ({
    ...it,
    ...it.problems && { problems: problemsWithoutWords(it.problems) },
  }),
  "/conveyor.sidecar.SidecarDataPlane/GetActivity": activity,
  "/conveyor.trace.RecordTraces/TraceRecord": (it: RecordTrace) => ({
    ...it,
    places: it.places.map((place) => ({
      ...place,
      reason: troubleWithoutWords(place.reason),
    })),
  }),
  "/conveyor.registry.ServiceRegistry/ListServices": (
    it: ListServicesResponse,
  ) => ({ ...it, services: it.services.map(service) }),
  "/conveyor.registry.ServiceRegistry/WatchServices": (it: ServiceEvent) => ({
    ...it,
    service: it.service && service(it.service),
  }),
};

/** A handler may leave out the fields that are empty. */
export function wholeOf({ response }: Method, answer: unknown): object {
  return response.decode(response.encode(answer as never)) as object;
}

/** `answer` comes from a handler of `method`. */
export function answerWithoutWords(method: Method, answer: unknown): object {
  const whole = wholeOf(method, answer);
  return ownEntry(answers, method.path)?.(whole as never) ?? whole;
}

export type WordFilter = (answer: Uint8Array) => Uint8Array;

/** Takes the words out of the answers of the method at `path`. Undefined if they have none. */
export function wordFilterAt(path: string): WordFilter | undefined {
  const shown = ownEntry(answers, path);
  if (shown === undefined) return undefined;
  const [, service = "", method] = path.split("/");
  const { methods } = schema.lookupService(service);
  const codec = codecOf(methods.find(({ name }) => name === method)!.response);
  return (answer) => codec.encode(shown(codec.decode(answer) as never));
}
