/**
 * Finds services by name, type, group and labels. For a pipeline, it finds the services, sources
 * and checkpoints that the stages select.
 */
import { ServiceType } from "../../../../proto/messages/common.ts";
import { StageType } from "../../../../proto/messages/router.ts";
import type { Checkpoint, Pipeline } from "../../../../proto/messages/state.ts";
import type { CheckpointsView } from "./checkpoints.ts";
import type { GroupsView } from "./groups.ts";
import { outlineOf, type StageOutline } from "./pipeline_outline.ts";
import { sourceIdFor } from "./pull_assignments.ts";
import type { PipelinesView } from "./pipelines.ts";
import {
  matchesQuery,
  type ServiceQuery,
  type ServicesView,
} from "./services.ts";
import type { RegisteredService } from "./types.ts";

/** Capability of sources that the router can pull from. */
export const pullCapability = "pull";

/** The parts of the state that selections read. */
export interface SelectedFrom {
  readonly services: ServicesView;
  readonly groups: GroupsView;
  readonly pipelines: PipelinesView;
  readonly checkpoints: CheckpointsView;
}

/**
 * The services that match a query, in order of their id. A service belongs to a group if it
 * registered with the group's id, or if it joined the group.
 */
export function selectServices(
  { services, groups }: Pick<SelectedFrom, "services" | "groups">,
  query: ServiceQuery,
): RegisteredService[] {
  const found = services.list(query);
  const { groupId, ...others } = query;
  if (!groupId) return found;
  const ids = new Set(found.map(({ identity }) => identity.serviceId));
  for (const { serviceId } of groups.get(groupId)?.members ?? []) {
    const service = services.get(serviceId)!;
    if (!ids.has(serviceId) && matchesQuery(service, others)) {
      found.push(service);
    }
  }
  return found.sort((a, b) =>
    a.identity.serviceId < b.identity.serviceId ? -1 : 1
  );
}

/**
 * The sources that the router must pull from, in order of their id. These are the sources with the
 * `pull` capability that an enabled pipeline selects and that are not draining.
 */
export function pulledSources(from: SelectedFrom): RegisteredService[] {
  if (from.services.size === 0) return [];
  const found = new Map<string, RegisteredService>();
  const asked = new Set<string>();
  for (const pipeline of from.pipelines.list()) {
    if (!pipeline.enabled) continue;
    for (const stage of sourceStages(pipeline)) {
      // Thousands of pipelines can have the same selection, so each is looked up once.
      const { service, groupId, labels } = stage;
      const selection = JSON.stringify([service, groupId, labels]);
      if (asked.has(selection)) continue;
      asked.add(selection);
      for (const service of sourcesOf(from, stage)) {
        if (!service.identity.capabilities.includes(pullCapability)) continue;
        if (!service.draining) found.set(service.identity.serviceId, service);
      }
    }
  }
  return [...found.keys()].sort().map((id) => found.get(id)!);
}

/** The known ids of the sources whose records a pipeline takes, sorted. */
export function sourceIdsOf(
  from: SelectedFrom,
  pipeline: Readonly<Pipeline>,
): string[] {
  const ids = new Set<string>();
  for (const stage of sourceStages(pipeline)) {
    if (stage.service !== "") ids.add(stage.service);
    for (const service of sourcesOf(from, stage, true)) {
      ids.add(sourceIdFor(service));
    }
  }
  return [...ids].sort();
}

/**
 * The checkpoints of the services that a pipeline selects, in order of their id. Services that are
 * no longer registered are included.
 */
export function checkpointsOf(
  { checkpoints }: SelectedFrom,
  pipeline: Readonly<Pipeline>,
): Readonly<Checkpoint>[] {
  const found = new Map<string, Readonly<Checkpoint>>();
  for (const { service } of outlineOf(pipeline).stages) {
    const own = checkpoints.get(service);
    for (const each of [...checkpoints.named(service), ...own ? [own] : []]) {
      found.set(each.serviceId, each);
    }
  }
  return [...found.keys()].sort().map((id) => found.get(id)!);
}

export function sourceStages(
  pipeline: Pick<Pipeline, "pipelineId" | "config">,
): StageOutline[] {
  return outlineOf(pipeline).stages.filter(({ stageType }) =>
    stageType === StageType.Source
  );
}

/** The registered sources that a stage selects. */
export function sourcesOf(
  from: SelectedFrom,
  { service, groupId, labels }: Pick<
    StageOutline,
    "service" | "groupId" | "labels"
  >,
  includeUnhealthy = false,
): RegisteredService[] {
  const query = {
    type: ServiceType.Source,
    groupId,
    labels,
    includeUnhealthy,
  };
  const found = service === "" && groupId === "" &&
      Object.keys(labels).length === 0
    ? []
    : selectServices(from, { ...query, name: service });
  const byId = from.services.get(service);
  return byId && matchesQuery(byId, query) ? [...found, byId] : found;
}
