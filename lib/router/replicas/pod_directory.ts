/** Tells sidecars and operators which services the pods have. */
import {
  codecOf,
  keepEncoded,
  type MessageInit,
} from "../../../proto/codec.ts";
import { HealthStatus } from "../../../proto/messages/common.ts";
import type { RegisteredService } from "../../../proto/messages/registry.ts";
import type {
  DirectoryRequest,
  PodDirectory,
  PodReplica,
} from "../../../proto/messages/sidecar.ts";
import type { Sidecar } from "../../../proto/messages/state.ts";
import { schema } from "../../../proto/schema.ts";
import { bareHost } from "../../base/address_forms.ts";
import { timestampOf } from "../../base/wire_time.ts";
import { digest } from "../../connector/digest.ts";
import {
  isCallable,
  isSelected,
  podListing,
} from "../../metadata/state/listings.ts";
import {
  type PodState,
  portOf,
  unregisteredReplicas,
} from "../../metadata/state/pod_replicas.ts";
import type { ServiceQuery } from "../../metadata/state/services.ts";
import type { State } from "../../metadata/state/state.ts";
import { ServiceType } from "../../../proto/messages/sidecar.ts";
import { podReplicasMax } from "../limits.ts";
import { memoized } from "../../base/memoized.ts";
import { isSameList } from "../../metadata/state/handing_over.ts";

/** The version of a directory, and the lists from which it was made. */
interface Made {
  readonly lists: readonly (readonly PodReplica[])[];
  readonly version: string;
}

/** The last directory of each sidecar. While its lists stay, a heartbeat builds and hashes nothing. */
const lastMade = new WeakMap<Readonly<Sidecar>, Made>();

/** The replicas for the pipelines that a sidecar has, or gets with the same answer. */
export function directoryFor(
  state: Pick<State, "assignments" | "pods" | "sidecars">,
  sidecarId: string,
  known: DirectoryRequest,
): PodDirectory {
  const names = new Set(known.serviceNames);
  for (const { assignment } of state.assignments.of(sidecarId)) {
    for (const { serviceName } of assignment.stages) names.add(serviceName);
  }
  const lists = (names.has("") ? [""] : [...names].sort())
    .map((name) => state.pods.named(name))
    .filter(({ length }) => length > 0);
  const sidecar = state.sidecars.get(sidecarId);
  const last = sidecar && lastMade.get(sidecar);
  if (last?.version === known.version && isSameList(last.lists, lists)) {
    return { version: last.version, replicas: [] };
  }
  const replicas = lists.flatMap((list) => shareOf(list, sidecarId));
  const version = digest(replicas.map(bytesOf));
  if (sidecar) lastMade.set(sidecar, { lists, version });
  return { version, replicas: version === known.version ? [] : replicas };
}

/** Of very many replicas, each sidecar gets those that follow its own id. It needs no source of another pod. */
function shareOf(all: readonly PodReplica[], ownId: string): PodReplica[] {
  const needed = all.filter(({ sidecarId, service }) =>
    sidecarId === ownId || service!.serviceType !== ServiceType.Source
  );
  const inTurn = [
    ...needed.filter(({ sidecarId }) => sidecarId >= ownId),
    ...needed.filter(({ sidecarId }) => sidecarId < ownId),
  ];
  const kinds = Map.groupBy(inTurn, kindOf);
  return [...kinds.values()].flatMap((same) => same.slice(0, podReplicasMax));
}

const replicaCodec = codecOf<PodReplica>(
  schema.lookupType("conveyor.sidecar.PodReplica"),
);

/** Hundreds of sidecars get the same replica, so their answers share its bytes. */
const bytesOf = memoized((replica: PodReplica) =>
  keepEncoded(replicaCodec, replica)
);

const kindOf = memoized(({ service, isHealthy }: PodReplica) =>
  JSON.stringify([service!.serviceName, service!.traits, isHealthy])
);

/** The services of pods in the form of the registry. Their endpoint is that of their sidecar. */
export function listedPodServices(
  state: PodState,
  query: ServiceQuery,
  heardAtMs: (sidecarId: string) => number | undefined,
): MessageInit<RegisteredService>[] {
  const labels = Object.entries(query.labels ?? {});
  const selector = { serviceName: "", groupId: "", labels };
  return unregisteredReplicas(state).flatMap((replica) => {
    const { sidecarId, service, isHealthy } = replica;
    const listing = podListing(replica);
    if (query.type && listing.type !== query.type) return [];
    if (!isHealthy && !query.includeUnhealthy) return [];
    if (!isSelected(selector, listing)) return [];
    const url = URL.parse(listing.url) ?? undefined;
    const heardMs = heardAtMs(sidecarId);
    return [{
      identity: {
        serviceId: listing.id,
        serviceType: listing.type,
        name: listing.name,
        version: service!.traits?.version,
        groupId: listing.groupIds[0],
      },
      endpoint: url && {
        host: bareHost(url.hostname),
        port: portOf(url),
        useTls: url.protocol === "https:",
      },
      metadata: { labels: listing.labels },
      health: {
        status: isHealthy ? HealthStatus.Healthy : HealthStatus.Unhealthy,
      },
      registeredAt: timestampOf(state.sidecars.get(sidecarId)!.registeredAtMs),
      lastHeartbeat: heardMs === undefined ? undefined : timestampOf(heardMs),
      pod: { sidecarId, passesCalls: isCallable(listing) },
    }];
  });
}
