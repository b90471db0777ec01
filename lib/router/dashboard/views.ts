/**
 * Makes the frame that a browser has asked for. It reads the state of this router without asking a majority, so the
 * dashboard also works while the cluster has no leader.
 */
import { HealthStatus, ServiceType } from "../../../proto/messages/common.ts";
import type { ListedProblem } from "../../../proto/messages/router.ts";
import type { Pipeline, Sidecar } from "../../../proto/messages/state.ts";
import { hostInUrl } from "../../base/address_forms.ts";
import { systemClock } from "../../base/clock.ts";
import { ConveyorError, invalidArgument } from "../../base/errors.ts";
import type { RouterPlace } from "../../metadata/consensus/other_routers.ts";
import {
  positionPage,
  sequenceAfter,
} from "../../metadata/state/position_page.ts";
import type { State } from "../../metadata/state/state.ts";
import type { RegisteredService } from "../../metadata/state/types.ts";
import { cursorsInWords } from "../../hosting/stages/replicated_cursors.ts";
import { type Selected, selectedBy } from "../../plan/selected_services.ts";
import { configOf } from "../../plan/stored_plan.ts";
import { bannerOf } from "./banner.ts";
import type { LatestProblems } from "./latest_problems.ts";
import { reasonsMax, rowsMax, surveyMs } from "./limits.ts";
import { letterCount, overview, pipelineView } from "./pipeline_views.ts";
import { type Heartbeats, type Places, routerName } from "./places.ts";
import type { Query } from "./query.ts";
import type { Survey } from "./survey.ts";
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

export interface ViewParts extends RouterPlace {
  readonly survey: Survey;
  readonly places: Places;
  readonly problems: LatestProblems;
}

export async function frameOf(parts: ViewParts, query: Query): Promise<Frame> {
  const { nodeId, survey, replicated: { metadata } } = parts;
  const report = await parts.problems.get();
  const view = await viewOf(parts, query, report.open).catch((error): View => {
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
  return {
    nowMs: systemClock.nowMs(),
    nodeId,
    deadLetters,
    warnings,
    problems: bannerOf(report, view.kind === "pipeline" ? view.graph.id : ""),
    missing: firstRows(survey.missing),
    intervalMs: Math.max(surveyMs, survey.watchedPauseMs),
    view,
  };
}

async function viewOf(
  parts: ViewParts,
  query: Query,
  open: readonly ListedProblem[],
): Promise<View> {
  const { replicated: { state }, survey, places } = parts;
  const view = query.text("view");
  switch (view) {
    case "":
      return await overview(state, survey, query, open);
    case "pipeline":
      return await pipelineView(state, survey, query, open);
    case "letters":
      return lettersView(survey, query);
    case "services":
      return servicesView(state, survey, await places.heartbeats(), query);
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

function lettersView({ letters }: Survey, query: Query): LettersView {
  const names = (["pipeline", "stage", "code"] as const).filter((name) =>
    query.text(name) !== ""
  );
  const groups = letters.filter((group) =>
    names.every((name) => group[name] === query.text(name))
  );
  return { kind: "letters", groups: firstRows(groups) };
}

/** The state replaces the object of a pipeline at each change. */
const selections = new WeakMap<Readonly<Pipeline>, readonly Selected[]>();

function selectionsOf(pipeline: Readonly<Pipeline>): readonly Selected[] {
  const found = selections.get(pipeline) ??
    (pipeline.enabled ? selectedBy(configOf(pipeline)) : []);
  selections.set(pipeline, found);
  return found;
}

function servicesView(
  { services, sidecars, pipelines }: State,
  survey: Survey,
  heartbeats: Heartbeats,
  query: Query,
): ServicesView {
  const rankOf = ({ health }: ServiceRow) => health === "healthy" ? 1 : 0;
  const keyOf = ({ type, name }: Pick<ServiceRow, "type" | "name">) =>
    `${type} ${name}`;
  const users = Map.groupBy(
    pipelines.list().flatMap(selectionsOf),
    ({ type, name }) => keyOf({ type: typeText(type), name }),
  );
  const registered = services.list({ includeUnhealthy: true })
    .map((service) => serviceRow(service, heartbeats));
  const known = new Set(registered.map(keyOf));
  const inPods = new Set(
    sidecars.list().flatMap(({ services }) =>
      services.map(({ serviceName }) => serviceName)
    ),
  );
  const missing = [...users]
    .filter(([key, [first]]) => !known.has(key) && !inPods.has(first!.name))
    .map(([, selected]) => missingRow(selected));
  const calls = new Map(
    [...users].map(([key, selected]) => [key, callsOf(selected, survey)]),
  );
  const found = [...missing, ...registered, ...sidecars.list().map(sidecarRow)]
    .map((row) => ({ ...row, calls: calls.get(keyOf(row)) }))
    .filter(({ id, name }) => query.finds(id, name))
    .sort((a, b) => rankOf(a) - rankOf(b));
  return { kind: "services", services: firstRows(found) };
}

function callsOf(
  selected: readonly Selected[],
  { traffic }: Survey,
): ServiceRow["calls"] {
  const stages = selected.flatMap(({ pipelineId, stageId }) =>
    traffic.pipelines.get(pipelineId)?.stages.get(stageId) ?? []
  );
  return {
    rate: stages.reduce((sum, { figures }) => sum + figures.rate, 0),
    errors: stages.reduce((sum, { errors }) => sum + errors, 0),
  };
}

function missingRow([first, ...others]: readonly Selected[]): ServiceRow {
  const { name, type, place } = first!;
  const more = others.length > 0 ? ` and ${others.length} more` : "";
  return {
    id: "",
    name,
    type: typeText(type),
    address: "",
    health: "missing",
    message: `Needed by ${place}${more}`,
    leaseMs: 0,
    heardAtMs: undefined,
  };
}

function typeText(type: ServiceType): string {
  return ServiceType[type]?.toLowerCase() ?? "";
}

function serviceRow(
  service: RegisteredService,
  heartbeats: Heartbeats,
): ServiceRow {
  const { identity, endpoint, health } = service;
  return {
    id: identity.serviceId,
    name: identity.name,
    type: typeText(identity.serviceType),
    address: endpoint ? `${hostInUrl(endpoint.host)}:${endpoint.port}` : "",
    health: healthText(service, health.status),
    message: health.message,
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
  { replicated: { metadata, state }, survey, places }: ViewParts,
): NodesView {
  const { lead, learners } = metadata.status();
  const latest = Math.max(
    ...survey.routers.values().map(({ appliedIndex }) => Number(appliedIndex)),
  );
  const nodes = places.routerIds.map((id): NodeRow => {
    const router = survey.routers.get(routerName(id));
    const node = state.nodes.list().find(({ nodeId }) => nodeId === id);
    return {
      id,
      address: node?.address ?? "",
      role: id === lead
        ? "leader"
        : learners.includes(id)
        ? "learner"
        : "follower",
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
