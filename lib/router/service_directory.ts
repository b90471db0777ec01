/**
 * Finds the service for a stage of a router: in this process, at an address, or among the registered services and the
 * pods of the replicated state.
 */
import type {
  InstanceRequest,
  Picked,
  RegisteredSource,
  Replicas,
  ServedKind,
  ServedStage,
  ServiceDirectory,
  ServiceInstance,
  SinkPort,
} from "../core/flow/ports.ts";
import type { Random } from "../base/random.ts";
import { routerListings } from "../core/cluster/state/listings.ts";
import {
  groupIdsOf,
  type PodState,
} from "../core/cluster/state/pod_replicas.ts";
import type { ChannelPool } from "../core/net/channel_pool.ts";
import type { CallsInFlight } from "./calls_in_flight.ts";
import { ReplicaDirectory } from "./replicas/replica_directory.ts";

/** Service id of a stage whose records consumers pull. */
const pulledId = "consumers";

/** Outlets of stages whose records are pulled. */
export interface OutletsPort {
  of(pipelineId: string, stageId: string): SinkPort;
}

/** The connectors and functions of this router. */
export interface HostedPort {
  instance(request: InstanceRequest): ServiceInstance;
}

/** The services that need no registration. */
export interface Unregistered {
  readonly addresses?: Required<Pick<ServiceDirectory, "pick" | "replicas">>;
  /** The services that the program of a run provides, by name. */
  readonly inProcess?: ReadonlyMap<string, ServiceInstance> | undefined;
}

export class StateDirectory implements ServiceDirectory {
  readonly #state: PodState;
  readonly #listed: ReplicaDirectory;
  readonly #outlets: OutletsPort;
  readonly #hosted: HostedPort;
  readonly #inProcess: Unregistered["inProcess"];
  readonly #addresses: Unregistered["addresses"];

  constructor(
    state: PodState,
    pool: ChannelPool,
    outlets: OutletsPort,
    hosted: HostedPort,
    random: Random,
    { addresses, inProcess }: Unregistered = {},
  ) {
    this.#addresses = addresses;
    this.#inProcess = inProcess;
    this.#state = state;
    this.#outlets = outlets;
    this.#hosted = hosted;
    this.#listed = new ReplicaDirectory(pool, random);
  }

  get calls(): CallsInFlight {
    return this.#listed.calls;
  }

  /** Services with these names have been added, removed or changed. Without names, any service may have. */
  changed(names?: ReadonlySet<string>): void {
    // The state has no index of the services without a name.
    if (!names || names.has("")) {
      return this.#listed.set(routerListings(this.#state));
    }
    const listings = [...names]
      .flatMap((name) => routerListings(this.#state, name));
    this.#listed.set(listings, names);
  }

  pick<Kind extends ServedKind>(
    request: InstanceRequest<Kind>,
  ): Picked<Kind> {
    const { hosted, address, serviceName } = request.selector;
    if (address) return this.#addresses?.pick(request);
    const only = hosted
      ? this.#hosted.instance(request)
      : this.#inProcess?.get(serviceName);
    if (only) {
      return request.leaveOut(only.id)
        ? undefined
        : only as ServiceInstance<Kind>;
    }
    if (request.pulled) {
      const { pipelineId, stageId } = request;
      // Only sink stages can be pulled.
      return {
        id: pulledId,
        port: this.#outlets.of(pipelineId, stageId),
        exactlyOnce: true,
      } satisfies ServiceInstance<"sink"> as ServiceInstance<Kind>;
    }
    return this.#listed.pick(request);
  }

  replicas(stage: ServedStage): Replicas | undefined {
    const { hosted, address, serviceName } = stage.selector;
    if (address) return this.#addresses?.replicas(stage);
    if (hosted || stage.pulled || this.#inProcess?.has(serviceName)) return;
    return this.#listed.replicas(stage);
  }

  source(sourceId: string): RegisteredSource | undefined {
    const service = this.#state.services.get(sourceId) ??
      this.#state.services.replicaOf(sourceId);
    if (service === undefined) return this.#listed.podSource(sourceId);
    return {
      name: service.identity.name,
      groupIds: new Set(groupIdsOf(this.#state, service)),
      labels: new Map(Object.entries(service.metadata.labels)),
    };
  }
}
