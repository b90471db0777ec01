/**
 * Makes the frame that a browser has asked for. It reads the state of this router without asking a majority, so the
 * dashboard also works while the cluster has no leader.
 */
import { HealthStatus } from "../../../proto/messages/common.ts";
import type { ListedProblem } from "../../../proto/messages/router.ts";
import type { Sidecar } from "../../../proto/messages/state.ts";
import { hostInUrl } from "../../base/address_forms.ts";
import { systemClock } from "../../base/clock.ts";
import { ConveyorError, invalidArgument } from "../../base/errors.ts";
import type { RouterPlace } from "../../core/cluster/consensus/other_routers.ts";
import {
  positionPage,
  sequenceAfter,
} from "../../core/cluster/state/position_page.ts";
import type { State } from "../../core/cluster/state/state.ts";
import type { RegisteredService } from "../../core/cluster/state/types.ts";
import { problemsWithoutWords } from "../../core/net/access/answer_words.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import { shownText } from "../../core/net/access/service_words.ts";
import { cursorsInWords } from "../hosting/stages/replicated_cursors.ts";
import { shownPipelineId } from "../../pipelines/plan/shown_ids.ts";
import { bannerOf } from "./banner.ts";
import { FailingServices, type ServiceFailure } from "./failing_services.ts";
import type { ProblemLists } from "./latest_problems.ts";
import { reasonsMax, rowsMax, surveyMs } from "./limits.ts";
import { letterCount, overview, pipelineView } from "./pipeline_views.ts";
import { type Heartbeats, type Processes, routerName } from "./processes.ts";
import type { Query } from "./query.ts";
import type { ViewName } from "./route_names.ts";
import { serviceOfStage, stageLinker } from "./service_stages.ts";
import {
  serviceKey,
  serviceTraffic,
  serviceTypeText,
  type ServiceUse,
  serviceUses,
} from "./service_uses.ts";
import {
  shownPipelines,
  shownSidecars,
  type ShownSurvey,
  shownSurvey,
} from "./shown_parts.ts";
import type { Survey } from "./survey.ts";
import type { StageTraffic } from "./traffic.ts";
import type {
  Frame,
  LettersView,
  NodeRow,
  NodesView,
  Rows,
  ServiceRow,
  ServicesView,
  SourceView,
  View,
} from "./types.ts";
import { frameWithoutWords } from "./view_words.ts";

/** With an older record in flight, the banner is not green. */
const longWaitMs = 20_000;

export interface ViewParts extends RouterPlace {
  readonly survey: Survey;
  readonly processes: Processes;
  readonly problems: ProblemLists;
}

/** What the login of a browser may see. */
interface Shown {
  readonly reach: Reach | undefined;
  readonly survey: ShownSurvey;
  readonly open: readonly ListedProblem[];
  /** True if it gets the own words of services. */
  readonly hasWords: boolean;
}

/** The caller has checked that the names in `query` are in reach. */
export async function frameOf(
  parts: ViewParts,
  query: Query,
  reach: Reach | undefined,
): Promise<Frame> {
  const { nodeId, replicated: { metadata } } = parts;
  const [whole] = await Promise.all([
    parts.problems.get(reach),
    parts.survey.recent(),
  ]);
  const hasWords = query.text("words") === "true";
  const report = hasWords ? whole : problemsWithoutWords(whole);
  const survey = shownSurvey(parts.survey, reach);
  const shown = { reach, survey, open: report.open, hasWords };
  const view = await viewOf(parts, query, shown).catch((error): View => {
    if (!(error instanceof ConveyorError)) throw error;
    return { kind: "error", message: error.message };
  });
  const warnings = survey.warnings.slice(0, reasonsMax);
  const more = survey.warnings.length - warnings.length;
  if (more > 0) warnings.push(`Further warnings: ${more}`);
  if (metadata.role.lead === 0) {
    warnings.unshift(
      'The cluster has no leader: a majority of the routers must run. If their disks are lost, run "conveyor recover"',
    );
  }
  const deadLetters = letterCount(survey.letters);
  const frame: Frame = {
    nowMs: systemClock.nowMs(),
    nodeId,
    hasLeader: metadata.role.lead !== 0,
    deadLetters,
    hasAllLetters: survey.hasAllLetters,
    longWaitMs: longWaitIn(parts.replicated.state, shown, view),
    warnings,
    problems: bannerOf(
      report,
      view.kind === "pipeline" ? view.graph.id : "",
      (pipeline, stage) =>
        serviceOfStage(parts.replicated.state, pipeline, stage, reach),
    ),
    missing: firstRows(survey.missing),
    intervalMs: Math.max(surveyMs, parts.survey.watchedPauseMs),
    rateWindowMs: Math.round(parts.survey.traffic.window.seconds * 1_000),
    view,
  };
  return hasWords ? frame : frameWithoutWords(frame);
}

/** A slow or silent service is no problem at first, but its producers wait already. */
function longWaitIn(
  state: State,
  { reach, survey }: Shown,
  view: View,
): number {
  const pipelines = shownPipelines(state.pipelines, reach);
  const isShown = (id: string) =>
    view.kind === "pipeline"
      ? shownPipelineId(state.pipelines, id) === view.graph.id
      : pipelines.get(id) !== undefined;
  return survey.traffic.pipelines.entries()
    .filter(([id, { inFlightMs }]) => inFlightMs >= longWaitMs && isShown(id))
    .reduce((most, [, { inFlightMs }]) => Math.max(most, inFlightMs), 0);
}

async function viewOf(
  parts: ViewParts,
  query: Query,
  shown: Shown,
): Promise<View> {
  const { replicated: { state }, processes } = parts;
  const { reach, survey, open } = shown;
  const view = query.text("view") as ViewName;
  switch (view) {
    case "":
      return await overview(state, survey, query, open, reach);
    case "pipeline":
      return await pipelineView(state, survey, query, open, reach);
    case "letters":
      return lettersView(survey, query);
    case "services":
      return servicesView(parts, shown, await processes.heartbeats(), query);
    case "nodes":
      return nodesView(parts);
    case "source":
      return sourceView(state, query);
    default: {
      const rule =
        "must be pipeline, letters, services, nodes, source or empty";
      throw invalidArgument("view", rule, view);
    }
  }
}

function firstRows<T>(all: readonly T[]): Rows<T> {
  return { rows: all.slice(0, rowsMax), total: all.length };
}

function lettersView({ letters }: ShownSurvey, query: Query): LettersView {
  const names = (["pipeline", "stage", "code"] as const).filter((name) =>
    query.text(name) !== ""
  );
  const groups = letters.filter((group) =>
    names.every((name) => group[name] === query.text(name))
  );
  const count = letterCount(groups);
  return { kind: "letters", groups: query.pageOf(groups), count };
}

/** Services in these states are listed last. */
const calm = new Set(["healthy", "flowing", "waiting", "idle"]);

function servicesView(
  { replicated: { state, metadata } }: ViewParts,
  { reach, survey, open, hasWords }: Shown,
  heartbeats: Heartbeats,
  query: Query,
): ServicesView {
  const { services, sidecars } = state;
  const pipelines = shownPipelines(state.pipelines, reach);
  const rankOf = ({ health }: ServiceRow) => calm.has(health) ? 1 : 0;
  const keyOf = ({ type, name }: ServiceRow) => serviceKey(type, name);
  const uses = serviceUses(pipelines);
  const stages = serviceTraffic(pipelines, survey.traffic);
  const failing = new FailingServices(
    state,
    pipelines,
    survey.traffic,
    open,
    hasWords,
  );
  // Only a leader ends leases and stores changes of health.
  const hasLeader = metadata.role.lead !== 0;
  const registered = services.list({ includeUnhealthy: true }).map((service) =>
    checked(
      serviceRow(service, heartbeats, hasWords),
      failing.ofRegistered(service.identity.serviceId),
      hasLeader,
    )
  );
  const pods = shownSidecars(sidecars.list(), reach).map((sidecar) =>
    checked(
      sidecarRow(sidecar),
      failing.ofSidecar(sidecar),
      hasLeader && !survey.missing.includes(`sidecar ${sidecar.sidecarId}`),
    )
  );
  const known = new Set(registered.map(keyOf));
  const inPods = new Set(
    sidecars.list().flatMap(({ services }) =>
      services.map(({ serviceName }) => serviceName)
    ),
  );
  const missing: ServiceRow[] = [];
  const addressed: ServiceRow[] = [];
  for (const [key, all] of uses) {
    const { name, address } = all[0]!;
    const active = stages.get(key) ?? [];
    if (address) {
      const found = stateOf(active, failing.ofStages(active), survey);
      addressed.push(unregisteredRow(all, active, found));
    } else if (!known.has(key) && !inPods.has(name)) {
      missing.push(unregisteredRow(all, active, { health: "missing" }));
    }
  }
  const withCalls = registered.map((row) => {
    const key = keyOf(row);
    return uses.has(key) ? { ...row, calls: callsOf(stages.get(key)) } : row;
  });
  const found = missing.concat(withCalls)
    .filter(({ name }) => reach?.has(name) ?? true)
    .concat(pods, addressed)
    .filter(({ id, name, address }) => query.finds(id, name, address))
    .sort((a, b) => rankOf(a) - rankOf(b));
  const page = query.pageOf(found);
  const stagesOf = stageLinker(state, pipelines, survey.traffic);
  const rows = page.rows.map((row) => ({ ...row, stages: stagesOf(row) }));
  return { kind: "services", services: { ...page, rows } };
}

/** A stored "healthy" holds only while the calls pass, and while the cluster would notice a death. */
function checked(
  row: ServiceRow,
  failure: ServiceFailure | undefined,
  isWatched: boolean,
): ServiceRow {
  if (row.health !== "healthy") return row;
  if (failure) return { ...row, ...failure };
  return isWatched ? row : { ...row, health: "unknown" };
}

function callsOf(stages: readonly StageTraffic[] = []): ServiceRow["calls"] {
  return {
    rate: stages.reduce((sum, { figures }) => sum + figures.rate, 0),
    errors: stages.reduce((sum, { errors }) => sum + errors, 0),
  };
}

interface ServiceState {
  readonly health: string;
  readonly message?: string;
}

/** A service at an address sends no heartbeats, so it has the state of its stages. */
function stateOf(
  stages: readonly StageTraffic[],
  failure: ServiceFailure | undefined,
  survey: ShownSurvey,
): ServiceState {
  if (failure) return failure;
  const figures = stages.map(({ figures }) => figures);
  if (figures.some(({ rate }) => rate > 0)) return { health: "flowing" };
  if (figures.some(({ waiting }) => waiting > 0)) return { health: "waiting" };
  return { health: survey.missing.length > 0 ? "unknown" : "idle" };
}

function unregisteredRow(
  uses: readonly ServiceUse[],
  stages: readonly StageTraffic[],
  { health, message }: ServiceState,
): ServiceRow {
  const { name, type, address, place } = uses[0]!;
  const more = uses.length > 1 ? ` and ${uses.length - 1} more` : "";
  return {
    id: "",
    name,
    type,
    address,
    health,
    message: message ?? `Needed by ${place}${more}`,
    leaseMs: 0,
    heardAtMs: undefined,
    calls: callsOf(stages),
  };
}

function serviceRow(
  service: RegisteredService,
  heartbeats: Heartbeats,
  hasWords: boolean,
): ServiceRow {
  const { identity, endpoint, health } = service;
  return {
    id: identity.serviceId,
    name: identity.name,
    type: serviceTypeText(identity.serviceType),
    address: endpoint ? `${hostInUrl(endpoint.host)}:${endpoint.port}` : "",
    health: healthText(service, health.status),
    message: hasWords ? health.message : shownText("error", health.message),
    leaseMs: service.leaseTtlMs,
    heardAtMs: heartbeats(identity.serviceId),
  };
}

function sidecarRow(sidecar: Readonly<Sidecar>): ServiceRow {
  const broken = sidecar.unhealthy.join(", ");
  return {
    id: sidecar.sidecarId,
    name: sidecar.services.map(({ serviceName }) => serviceName).join(", "),
    type: "sidecar",
    address: sidecar.endpoint,
    health: healthText(
      sidecar,
      broken ? HealthStatus.Degraded : HealthStatus.Healthy,
    ),
    message: broken && `Broken services: ${broken}`,
    leaseMs: sidecar.leaseTtlMs,
    heardAtMs: undefined,
  };
}

function healthText(
  { expired, draining }: Pick<Sidecar, "expired" | "draining">,
  status: HealthStatus,
): string {
  if (expired) return "lease expired";
  if (draining) return "draining";
  return status && HealthStatus[status]?.toLowerCase() || "unknown";
}

function nodesView(
  { replicated: { metadata }, survey, processes }: ViewParts,
): NodesView {
  const { lead, learners } = metadata.status();
  const latest = Math.max(
    ...survey.routers.values().map(({ appliedIndex }) => Number(appliedIndex)),
  );
  const nodes = processes.routerIds.map((id): NodeRow => {
    const router = survey.routers.get(routerName(id));
    const role = learners.includes(id) ? "learner" : "follower";
    return {
      id,
      address: processes.addressOf(id),
      role: router && (id === lead ? "leader" : role),
      status: router &&
        {
          version: router.version,
          term: Number(router.term),
          applied: Number(router.appliedIndex),
          lag: latest - Number(router.appliedIndex),
          cores: survey.coresOf(routerName(id)),
          memoryBytes: router.usage?.memoryBytes,
        },
    };
  });
  return { kind: "nodes", nodes };
}

function sourceView(state: State, query: Query): SourceView {
  const id = query.text("source");
  const range = { first: query.integer("partition"), count: rowsMax };
  const { offsets, holds, next } = positionPage(state, id, range);
  const cursors = cursorsInWords(state, id);
  const numbers = new Set(
    [...offsets, ...holds].map(({ partition }) => partition),
  );
  const partitions = [...numbers].sort((a, b) => a - b).map((partition) => {
    const committed = state.offsets.get(id, partition);
    const hold = state.partitionHolds.get(id, partition)?.hold;
    return {
      partition,
      resumesAt: committed ? `${sequenceAfter(committed.offset)}` : "",
      cursor: cursors.get(partition) ?? "",
      committedAtMs: committed?.committedAtMs,
      hold: hold ? `${hold.first} to ${hold.last}` : "",
    };
  });
  return { kind: "source", id, partitions, next };
}
