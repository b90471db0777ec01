/**
 * Decides which records a sidecar hands to another process, in place of calling a service. Records that consumers pull
 * go to a router. All else here serves routers and sidecars of release 6 and earlier, which pass no calls.
 */
import type { PipelineAssignment } from "../../proto/messages/sidecar.ts";
import { isSelected, ofType, takesCalls } from "../metadata/state/listings.ts";
import type {
  CompiledPipeline,
  CompiledStage,
} from "../records/pipeline/types.ts";
import type { Role } from "../records/replicas/statement.ts";
import {
  type ReplicaDirectory,
  roleTypes,
} from "../router/replicas/replica_directory.ts";

export interface RelayPlace {
  readonly id: string;
  readonly url: string;
}

/**
 * The ids of the stages to relay. `directory` is undefined if the router sends none. If one stage needs an old sidecar,
 * the others follow the placement too: only the sidecars on its path have the pipeline.
 */
export function relayedStages(
  assignment: PipelineAssignment,
  { stages }: CompiledPipeline,
  directory: Pick<ReplicaDirectory, "named"> | undefined,
): ReadonlySet<string> {
  const remoteIds = new Set(
    assignment.stages.filter((each) => each.remoteSidecar)
      .map(({ stageId }) => stageId),
  );
  const remote = stages.filter((stage) =>
    remoteIds.has(stage.id) && stage.kind !== "source" && !isPulled(stage) &&
    (directory === undefined || selectsByNameOnly(stage))
  );
  const areCallable = remote.every(({ kind, selector }) => {
    const named = directory?.named(selector.serviceName) ?? [];
    return ofType(named, roleTypes[kind as Role]).some(takesCalls);
  });
  const relayed = [...stages.filter(isPulled), ...areCallable ? [] : remote];
  return new Set(relayed.map(({ id }) => id));
}

/** Where the records of each stage go if they are relayed. */
export function relayPlaces(
  assignment: PipelineAssignment,
  { stages }: CompiledPipeline,
  routers: readonly string[],
  ownUrl: string,
): ReadonlyMap<string, readonly RelayPlace[]> {
  const places = new Map<string, readonly RelayPlace[]>();
  for (const { stageId, localEndpoint, remoteSidecar } of assignment.stages) {
    // Records that were to go to another pod can find that their stage has moved here.
    if (localEndpoint) places.set(stageId, [{ id: ownUrl, url: ownUrl }]);
    if (remoteSidecar === undefined) continue;
    const { sidecarId, endpoint: url } = remoteSidecar;
    places.set(stageId, [{ id: `${sidecarId} ${url}`, url }]);
  }
  for (const { id } of stages.filter(isPulled)) {
    places.set(id, routers.map((url) => ({ id: `router ${url}`, url })));
  }
  return places;
}

function isPulled(stage: CompiledStage): boolean {
  return stage.kind === "sink" && stage.delivery === "pull";
}

/** The services of an old sidecar have no labels and no group. */
function selectsByNameOnly({ selector }: CompiledStage): boolean {
  const name = selector.serviceName;
  return isSelected(selector, { name, groupIds: [], labels: {} });
}
