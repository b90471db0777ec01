/**
 * Balances the calls of a stage between services of the pod with the same name and type. An
 * instance that fails its health checks gets no new calls while another one passes them.
 */
import type { ServiceSelection } from "../records/pipeline/types.ts";
import type { Random } from "../base/random.ts";
import type { InstanceConnection } from "../records/flow/calls/stage_ports.ts";
import { Replica } from "../records/replicas/replica.ts";
import { ReplicaSet } from "../records/replicas/replica_set.ts";
import type { Role } from "../records/replicas/statement.ts";
import { ServiceType } from "../../proto/messages/sidecar.ts";
import type { KnownService } from "./known_service.ts";

export interface LocalInstances {
  readonly list: readonly KnownService[];
  /** Changes with the list, and with the health of a service. */
  readonly version: number;
  isHealthy(service: KnownService): boolean;
}

/** A service of the pod, as the cluster names it to a stage. */
export interface LocalPlace {
  readonly service: string;
  /** URL of one of its instances. */
  readonly url: string;
}

interface Selected {
  readonly set: ReplicaSet;
  readonly url: string;
  version: number;
}

/** Sidecars have no type for lookups. */
const serviceTypes: Readonly<Record<Role, ServiceType>> = {
  transform: ServiceType.Transform,
  lookup: ServiceType.Unspecified,
  sink: ServiceType.Sink,
};

export class LocalBalancers {
  readonly #instances: LocalInstances;
  readonly #random: Random;
  readonly #connect: (place: LocalPlace) => InstanceConnection;
  /** By the selector of a stage. Each version of a pipeline has its own selector objects. */
  readonly #selected: WeakMap<ServiceSelection, Selected> = new WeakMap();
  /** Stages that call one instance share it, and so its limits. */
  readonly #replicas: Map<string, Replica> = new Map();

  constructor(
    instances: LocalInstances,
    random: Random,
    connect: (place: LocalPlace) => InstanceConnection,
  ) {
    this.#instances = instances;
    this.#random = random;
    this.#connect = connect;
  }

  replicasOf(
    role: Role,
    selector: ServiceSelection,
    place: LocalPlace,
  ): ReplicaSet {
    let selected = this.#selected.get(selector);
    if (selected?.url !== place.url) {
      const set = new ReplicaSet(selector, this.#random);
      selected = { set, url: place.url, version: -1 };
      this.#selected.set(selector, selected);
    }
    if (selected.version !== this.#instances.version) {
      selected.version = this.#instances.version;
      const { service } = place;
      selected.set.set(
        this.#urlsOf(role, place).map((url) =>
          this.#replica(role, { service, url })
        ),
      );
    }
    return selected.set;
  }

  #urlsOf(role: Role, { service, url }: LocalPlace): readonly string[] {
    const named = this.#instances.list.filter(({ serviceName }) =>
      serviceName === service
    );
    const own = named.filter(({ serviceType }) =>
      serviceType === serviceTypes[role]
    );
    // A service without a type can have any role.
    const fitting = own.length > 0
      ? own
      : named.filter(({ serviceType }) => !serviceType);
    // The cluster may name an instance that the pod no longer has. The call then fails with the reason.
    if (!named.some(({ localEndpoint }) => localEndpoint === url)) return [url];
    const same = fitting.filter((each) =>
      each.localEndpoint === url || !each.isAlias
    );
    const healthy = same.filter((each) => this.#instances.isHealthy(each));
    return [
      ...new Set(
        (healthy.length > 0 ? healthy : same).map(({ localEndpoint }) =>
          localEndpoint
        ),
      ),
    ];
  }

  #replica(role: Role, place: LocalPlace): Replica {
    const exactlyOnce = this.#instances.list.some((each) =>
      each.exactlyOnce && each.serviceName === place.service &&
      each.localEndpoint === place.url
    );
    const key = JSON.stringify([role, place, exactlyOnce]);
    const replica = this.#replicas.get(key) ??
      new Replica({
        ...this.#connect(place),
        id: place.url,
        role,
        registered: { exactlyOnce },
      });
    this.#replicas.set(key, replica);
    return replica;
  }
}
