/** Tells for each source stage whether a service is there to pull from, in the registry or in a pod. */
import { HealthStatus } from "../../../../proto/messages/common.ts";
import {
  type LocalService,
  ServiceType,
} from "../../../../proto/messages/sidecar.ts";
import { healthOf, isSelected, podListing } from "./listings.ts";
import { hostedName, type StageOutline } from "./pipeline_outline.ts";
import {
  assignmentCountOf,
  sourceIdFor,
  sourceIdLabel,
} from "./pull_assignments.ts";
import { pullCapability, sourcesOf, sourceStages } from "./selection.ts";
import type { State } from "./state.ts";
import type { RegisteredService } from "./types.ts";

/** A stage has the first of these that one of its replicas has. An unready replica is unhealthy, or drains. */
const ranks = ["working", "expired", "unready", "pushing"] as const;

export type SourcePresence = typeof ranks[number] | "absent";

export interface SourceReplica {
  readonly sourceId: string;
  /** The number of partitions that the routers share. */
  readonly shares: number;
  /** The name of a service without a source id. A successor has the same name, but can have another id. */
  readonly family: string | undefined;
  readonly presence: SourcePresence;
  readonly isDraining: boolean;
  readonly registeredMs: number;
  readonly leaseMs: number;
}

export interface StagePresence {
  readonly pipelineId: string;
  readonly stageId: string;
  /** The same text for stages that select the same services. */
  readonly selection: string;
  readonly presence: SourcePresence;
  /** The registered replicas. The pods of a stage are all one source, so `presence` covers them. */
  readonly replicas: readonly SourceReplica[];
}

type Selected = Pick<StagePresence, "presence" | "replicas">;

/** For the enabled pipelines. A stage with a connector or an address selects no service, and is left out. */
export function* sourcePresences(state: State): Iterable<StagePresence> {
  // Thousands of pipelines can have the same selection.
  const known = new Map<string, Selected>();
  for (const pipeline of state.pipelines.list()) {
    if (!pipeline.enabled) continue;
    for (const stage of sourceStages(pipeline)) {
      if (stage.service === hostedName(pipeline.pipelineId, stage.id)) continue;
      const key = JSON.stringify([stage.service, stage.groupId, stage.labels]);
      const selected = known.get(key) ?? selectedBy(state, stage);
      known.set(key, selected);
      yield {
        pipelineId: pipeline.pipelineId,
        stageId: stage.id,
        selection: key,
        ...selected,
      };
    }
  }
}

/** A source of a pod pushes if it has no URL. */
export function isPulled(
  service: Pick<LocalService, "serviceType" | "localEndpoint">,
): boolean {
  return service.serviceType === ServiceType.Source &&
    /:\/\/|^unix:/.test(service.localEndpoint);
}

function selectedBy(state: State, stage: StageOutline): Selected {
  const replicas = inRegistry(state, stage);
  const pods = new Set(inPods(state, stage));
  const best = ranks.find((rank) =>
    pods.has(rank) || replicas.some((it) => it.presence === rank)
  );
  return { presence: best ?? "absent", replicas };
}

function inRegistry(state: State, stage: StageOutline): SourceReplica[] {
  return sourcesOf(state, stage, true).map((service) => ({
    sourceId: sourceIdFor(service),
    shares: assignmentCountOf(service),
    family: service.metadata.labels[sourceIdLabel]
      ? undefined
      : service.identity.name,
    presence: presenceOf(service),
    isDraining: service.draining,
    registeredMs: service.registeredAtMs,
    leaseMs: service.leaseTtlMs,
  }));
}

function presenceOf(service: RegisteredService): SourcePresence {
  const { identity: { capabilities }, endpoint, expired, draining } = service;
  if (!endpoint || !capabilities.includes(pullCapability)) return "pushing";
  if (expired) return "expired";
  const isUnhealthy = healthOf(service) === HealthStatus.Unhealthy;
  return isUnhealthy || draining ? "unready" : "working";
}

function inPods(state: State, stage: StageOutline): SourcePresence[] {
  // A sidecar pulls only the sources that a stage selects by name.
  if (state.sidecars.size === 0 || stage.service === "") return [];
  const { service: serviceName, groupId } = stage;
  const selector = {
    serviceName,
    groupId,
    labels: Object.entries(stage.labels),
  };
  return state.pods.named(serviceName)
    .filter(({ service }) => service!.serviceType === ServiceType.Source)
    .filter((replica) => isSelected(selector, podListing(replica)))
    .map(({ service, sidecarId, isDraining }): SourcePresence => {
      if (!isPulled(service!)) return "pushing";
      if (state.sidecars.get(sidecarId)!.expired) return "expired";
      // A sidecar also pulls an unhealthy source, and reports its failures.
      return isDraining ? "unready" : "working";
    });
}
