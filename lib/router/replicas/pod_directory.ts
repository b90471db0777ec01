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
import { digest } from "../../connectors/shared/contract/digest.ts";
import {
  isCallable,
  isSelected,
  podListing,
} from "../../core/cluster/state/listings.ts";
import {
  type PodState,
  portOf,
  unregisteredReplicas,
} from "../../core/cluster/state/pod_replicas.ts";
import type { ServiceQuery } from "../../core/cluster/state/services.ts";
import type { State } from "../../core/cluster/state/state.ts";
import { ServiceType } from "../../../proto/messages/sidecar.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import { memoized } from "../../base/memoized.ts";
import { isSameList } from "../../core/cluster/state/handing_over.ts";

/** Equal replicas in pods that one sidecar learns of. Other sidecars call the others. */
export const podReplicasMax = 256;

type Replicas = readonly PodReplica[];

/** The version of a directory, and the lists from which it was made. */
interface Made {
  readonly lists: readonly Replicas[];
  readonly version: string;
}

/** The last directory of each sidecar. While its lists stay, a heartbeat builds and hashes nothing. */
const lastMade = new WeakMap<Readonly<Sidecar>, Made>();

/** The replicas for the pipelines that a sidecar has, or gets with the same answer. */
export function directoryFor(
  state: Pick<State, "assignments" | "pods" | "sidecars">,
  sidecarId: string,
  known: DirectoryRequest,
  reach?: Reach,
): PodDirectory {
  const names = new Set(known.serviceNames);
  for (const { assignment } of state.assignments.of(sidecarId)) {
    for (const { serviceName } of assignment.stages) names.add(serviceName);
  }
  const lists = (names.has("") ? [""] : [...names].sort())
    .map((name) => callableBy(state.pods.named(name), reach))
    .filter(({ length }) => length > 0);
  const sidecar = state.sidecars.get(sidecarId);
  const last = sidecar && lastMade.get(sidecar);
  if (last?.version === known.version && isSameList(last.lists, lists)) {
    return { version: last.version, replicas: [] };
  }
  const shares = lists.flatMap((list) => sharesOf(list, sidecarId));
  const version = digest(shares.map(digestOf));
  if (sidecar) lastMade.set(sidecar, { lists, version });
  const news = version === known.version ? [] : shares;
  return { version, replicas: news.flatMap((it) => inTurn(it, sidecarId)) };
}

/**
 * True if a sidecar with this reach may call the replica. A sidecar with a node token has no reach, and may be of a
 * version that sends its token with each call. So the two kinds of sidecars never call each other.
 */
export function mayCall(
  { token, sidecarId, service }: PodReplica,
  reach: Reach | undefined,
): boolean {
  if (reach === undefined) return token === undefined;
  return token !== undefined && reach.has(sidecarId) &&
    reach.has(service!.serviceName);
}

/** For each list, its parts by the patterns of a token. Sidecars with the same patterns share a part, and its hash. */
const callableParts = memoized((_: Replicas) => new Map<string, Replicas>());

function callableBy(all: Replicas, reach: Reach | undefined): Replicas {
  if (all.length === 0) return all;
  const parts = callableParts(all), key = `${reach?.patterns ?? ""}`;
  if (!parts.has(key)) parts.set(key, all.filter((it) => mayCall(it, reach)));
  return parts.get(key)!;
}

/** Of very many equal replicas, a sidecar gets only the next ones after its own id. It needs no source of another pod. */
function sharesOf(all: Replicas, ownId: string): Replicas[] {
  const { kinds, sources } = sorted(all);
  const shares = kinds.map((same) =>
    same.length > podReplicasMax
      ? inTurn(same, ownId).slice(0, podReplicasMax)
      : same
  );
  const own = sources.get(ownId);
  return own ? [own, ...shares] : shares;
}

function inTurn(replicas: Replicas, ownId: string): Replicas {
  const first = replicas.findIndex(({ sidecarId }) => sidecarId >= ownId);
  if (first <= 0) return replicas;
  return replicas.slice(first).concat(replicas.slice(0, first));
}

/** All sidecars share these lists, so each list is hashed once. */
const sorted = memoized((all: Replicas) => {
  const { sources = [], called = [] } = Object.groupBy(
    all,
    ({ service }) =>
      service!.serviceType === ServiceType.Source ? "sources" : "called",
  );
  return {
    kinds: [...Map.groupBy(called, kindOf).values()],
    sources: Map.groupBy(sources, ({ sidecarId }) => sidecarId),
  };
});

const digestOf = memoized((replicas: Replicas) =>
  digest(replicas.map(bytesOf))
);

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
