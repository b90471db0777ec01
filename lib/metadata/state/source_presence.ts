/** Tells for each source stage whether a service is there to pull from, in the registry or in a pod. */
import { HealthStatus } from "../../../proto/messages/common.ts";
import {
  type LocalService,
  ServiceType,
} from "../../../proto/messages/sidecar.ts";
import { healthOf, isSelected, podListing } from "./listings.ts";
import { hostedName, type StageOutline } from "./pipeline_outline.ts";
import { pullCapability, sourcesOf, sourceStages } from "./selection.ts";
import type { State } from "./state.ts";

/** A stage has the first of these that one of its replicas has. An unready replica is unhealthy, or drains. */
const ranks = ["working", "expired", "unready", "pushing"] as const;

export type SourcePresence = typeof ranks[number] | "absent";

export interface StagePresence {
  readonly pipelineId: string;
  readonly stageId: string;
  readonly presence: SourcePresence;
}

/** For the enabled pipelines. A stage with a connector or an address selects no service, and is left out. */
export function* sourcePresences(state: State): Iterable<StagePresence> {
  // Thousands of pipelines can have the same selection.
  const known = new Map<string, SourcePresence>();
  for (const pipeline of state.pipelines.list()) {
    if (!pipeline.enabled) continue;
    for (const stage of sourceStages(pipeline)) {
      if (stage.service === hostedName(pipeline.pipelineId, stage.id)) continue;
      const key = JSON.stringify([stage.service, stage.groupId, stage.labels]);
      const presence = known.get(key) ?? presenceOf(state, stage);
      known.set(key, presence);
      yield { pipelineId: pipeline.pipelineId, stageId: stage.id, presence };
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

function presenceOf(state: State, stage: StageOutline): SourcePresence {
  const all = [...inRegistry(state, stage), ...inPods(state, stage)];
  return ranks.find((rank) => all.includes(rank)) ?? "absent";
}

function inRegistry(state: State, stage: StageOutline): SourcePresence[] {
  return sourcesOf(state, stage, true).map((service) => {
    const { identity: { capabilities }, endpoint, expired, draining } = service;
    if (!endpoint || !capabilities.includes(pullCapability)) return "pushing";
    if (expired) return "expired";
    const isUnhealthy = healthOf(service) === HealthStatus.Unhealthy;
    return isUnhealthy || draining ? "unready" : "working";
  });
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
    .map(({ service, sidecarId, isDraining }) => {
      if (!isPulled(service!)) return "pushing";
      if (state.sidecars.get(sidecarId)!.expired) return "expired";
      // A sidecar also pulls an unhealthy source, and reports its failures.
      return isDraining ? "unready" : "working";
    });
}
