/**
 * Finds the services for stages in the replicated state: selects instances, balances between them,
 * and connects. The selection is computed when services change, not for each batch.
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
} from "../records/flow/ports.ts";
import type { ServiceSelection } from "../records/pipeline/types.ts";
import type { Random } from "../base/random.ts";
import { quote } from "../base/errors.ts";
import { sourceIdFor } from "../metadata/state/pull_shares.ts";
import { healthOf } from "../metadata/state/services.ts";
import type { State } from "../metadata/state/state.ts";
import type { RegisteredService } from "../metadata/state/types.ts";
import { HealthStatus, ServiceType } from "../../proto/messages/common.ts";
import { type ChannelPool, urlOf } from "../net/channel_pool.ts";
import { Replica } from "../records/replicas/replica.ts";
import { ReplicaSet } from "../records/replicas/replica_set.ts";
import type { Role } from "../records/replicas/statement.ts";
import { CallsInFlight } from "./calls_in_flight.ts";

/** Capability of a sink that drops records whose idempotency_key it already has. */
const exactlyOnce = "exactly_once";

/** Service id of a stage whose records consumers pull. */
const pulledId = "consumers";

export type DirectoryState = Pick<State, "groups" | "select" | "services">;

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

/** The instances that a stage selects. */
interface Selected extends Pick<Replicas, "absence"> {
  readonly set: ReplicaSet;
  /** Number of the last change of services that was applied. */
  readonly version: number;
}

const serviceTypes: Readonly<Record<Role, ServiceType>> = {
  transform: ServiceType.Transform,
  lookup: ServiceType.Lookup,
  sink: ServiceType.Sink,
};

export class StateDirectory implements ServiceDirectory {
  readonly calls: CallsInFlight = new CallsInFlight();
  readonly #state: DirectoryState;
  readonly #pool: ChannelPool;
  readonly #random: Random;
  /** By version of a stage, as two versions may run one after the other. */
  readonly #selected: WeakMap<ServiceSelection, Selected> = new WeakMap();
  readonly #outlets: OutletsPort;
  readonly #hosted: HostedPort;
  readonly #inProcess: Unregistered["inProcess"];
  readonly #addresses: Unregistered["addresses"];
  /** By registration. A service without a type can have several roles. */
  readonly #replicas: Map<string, { [role in Role]?: Replica }> = new Map();
  /** Replicas of sources by their shared id. */
  #sources: ReadonlyMap<string, RegisteredService> = new Map();
  #listed: readonly RegisteredService[] = [];
  /** The addresses of deregistered services with calls in flight, by id. */
  readonly #leaving: Map<string, string> = new Map();
  #version = 0;

  constructor(
    state: DirectoryState,
    pool: ChannelPool,
    outlets: OutletsPort,
    hosted: HostedPort,
    random: Random,
    { addresses, inProcess }: Unregistered = {},
  ) {
    this.#addresses = addresses;
    this.#inProcess = inProcess;
    this.#state = state;
    this.#pool = pool;
    this.#outlets = outlets;
    this.#hosted = hosted;
    this.#random = random;
  }

  /** Services have been added, removed or changed. */
  changed(): void {
    this.#version++;
    const all = this.#state.services.list({ includeUnhealthy: true });
    const urls = all.flatMap(({ endpoint }) =>
      endpoint ? [urlOf(endpoint)] : []
    );
    this.#sources = new Map(
      all.map((service) => [sourceIdFor(service), service]),
    );
    const keys = new Set(all.map(keyOf));
    for (const key of this.#replicas.keys()) {
      if (!keys.has(key)) this.#replicas.delete(key);
    }
    for (const service of this.#listed) this.#finishCalls(service);
    this.#listed = all;
    this.#pool.keepOnly(new Set([...urls, ...this.#leaving.values()]));
  }

  /**
   * Keeps the connection to a healthy service that has deregistered, until its calls end. The router
   * that deregistered it has waited only for its own calls.
   */
  #finishCalls(service: RegisteredService): void {
    const { identity: { serviceId: id }, endpoint } = service;
    if (this.calls.of(id) === 0 || this.#state.services.get(id)) return;
    if (!endpoint || healthOf(service) === HealthStatus.Unhealthy) return;
    this.#leaving.set(id, urlOf(endpoint));
    void this.calls.none(id, new AbortController().signal).then(() => {
      this.#leaving.delete(id);
      this.changed();
    });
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
    return this.#find(request).set.pick(request);
  }

  replicas(stage: ServedStage): Replicas | undefined {
    const { hosted, address, serviceName } = stage.selector;
    if (address) return this.#addresses?.replicas(stage);
    if (hosted || stage.pulled || this.#inProcess?.has(serviceName)) return;
    const { set, absence } = this.#find(stage);
    const { healthy, dropsRepeats, isFull } = set;
    return { healthy: healthy.length, absence, dropsRepeats, isFull };
  }

  source(sourceId: string): RegisteredSource | undefined {
    const { services, groups } = this.#state;
    const service = services.get(sourceId) ?? this.#sources.get(sourceId);
    if (service === undefined) return undefined;
    const { identity: { serviceId, name, groupId }, metadata } = service;
    return {
      name,
      groupIds: new Set([groupId, ...groups.groupsOf(serviceId)]),
      labels: new Map(Object.entries(metadata.labels)),
    };
  }

  #find({ kind, selector }: ServedStage): Selected {
    const known = this.#selected.get(selector);
    if (known?.version === this.#version) return known;
    // A router relays no stage that calls a service.
    const role = kind as Role, { serviceName: name, groupId } = selector;
    const named = this.#state.select({ name, groupId, includeUnhealthy: true })
      .filter((service) => service.endpoint && hasLabels(selector, service));
    const own = named.filter(({ identity: { serviceType } }) =>
      !serviceType || serviceType === serviceTypes[role]
    );
    const replicaOf = (service: RegisteredService) =>
      this.#replica(service, role);
    const set = known?.set ?? new ReplicaSet(selector, this.#random);
    set.set(own.filter(takesCalls).map(replicaOf), own.map(replicaOf));
    const other = own.length === 0 && named[0]?.identity.serviceType;
    const absence = other
      ? {
        code: "UNAVAILABLE",
        message: `no ${role} ${quote(name)} is registered, only a ${
          ServiceType[other]?.toLowerCase()
        } of that name`,
      }
      : undefined;
    const selected = { set, version: this.#version, absence };
    this.#selected.set(selector, selected);
    return selected;
  }

  #replica(service: RegisteredService, role: Role): Replica {
    const { identity: { serviceId: id, capabilities }, metadata } = service;
    const url = urlOf(service.endpoint!), key = keyOf(service);
    const byRole = this.#replicas.get(key) ?? {};
    this.#replicas.set(key, byRole);
    return byRole[role] ??= new Replica({
      id,
      role,
      weight: metadata.weight,
      registered: {
        callsMax: metadata.maxConcurrentRequests,
        recordTypes: metadata.recordTypesHandled,
        exactlyOnce: capabilities.includes(exactlyOnce),
      },
      incarnation: () => this.#pool.incarnation(url),
      hold: (records) => this.calls.hold(id, records),
      call: async (method, request, limits) => {
        this.calls.start(id, limits.records);
        try {
          return await this.#pool.call(url, method, request, limits);
        } finally {
          this.calls.end(id, limits.records);
        }
      },
    });
  }
}

/** A service that registers again with the same data keeps the count of its calls. */
function keyOf({ identity, endpoint, metadata }: RegisteredService): string {
  return JSON.stringify([identity, endpoint, metadata]);
}

function hasLabels(
  { labels }: ServiceSelection,
  { metadata }: RegisteredService,
): boolean {
  for (const [name, value] of labels) {
    if (name.startsWith("conveyor/")) continue;
    if (metadata.labels[name] !== value) return false;
  }
  return true;
}

function takesCalls(service: RegisteredService): boolean {
  return !service.draining && healthOf(service) !== HealthStatus.Unhealthy;
}
