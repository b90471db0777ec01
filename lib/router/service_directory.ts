/**
 * Finds the services for stages in the replicated state: selects instances, balances between them,
 * and connects. The selection is computed when services change, not for each batch.
 */
import type {
  CallLimits,
  InstanceRequest,
  RegisteredSource,
  ServedKind,
  ServiceDirectory,
  ServiceInstance,
  SinkPort,
} from "../records/flow/ports.ts";
import type { ServiceSelection } from "../records/pipeline/types.ts";
import type { Random } from "../base/random.ts";
import type { Balancer, Instance } from "../metadata/registry/balancer.ts";
import { sourceIdFor } from "../metadata/state/pull_shares.ts";
import { healthOf } from "../metadata/state/services.ts";
import type { State } from "../metadata/state/state.ts";
import type { RegisteredService } from "../metadata/state/types.ts";
import { HealthStatus } from "../../proto/messages/common.ts";
import { type ChannelPool, urlOf } from "../net/channel_pool.ts";
import {
  balancerOf,
  type CallBytes,
  portOf,
} from "../records/flow/calls/stage_ports.ts";
import { CallsInFlight } from "./calls_in_flight.ts";

/** Capability of a sink that drops records whose idempotency_key it already has. */
export const exactlyOnce = "exactly_once";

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

/** The instances that a stage selects, and the balancer between them. */
interface Selected {
  readonly balancer: Balancer;
  /** Number of the last change of services that was applied. */
  version: number;
  instances: ReadonlyMap<string, ServiceInstance>;
}

export class StateDirectory implements ServiceDirectory {
  readonly calls: CallsInFlight = new CallsInFlight();
  readonly #state: DirectoryState;
  readonly #pool: ChannelPool;
  readonly #random: Random;
  /** By version of a stage, as two versions may run one after the other. */
  readonly #selected: WeakMap<ServiceSelection, Selected> = new WeakMap();
  readonly #outlets: OutletsPort;
  readonly #hosted: HostedPort;
  /** The services that the program of a run provides, by name. */
  readonly #inProcess: ReadonlyMap<string, ServiceInstance> | undefined;
  /** Replicas of sources by their shared id. */
  #replicas: ReadonlyMap<string, RegisteredService> = new Map();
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
    inProcess?: ReadonlyMap<string, ServiceInstance>,
  ) {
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
    this.#replicas = new Map(
      all.map((service) => [sourceIdFor(service), service]),
    );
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
  ): ServiceInstance<Kind> | "busy" | undefined {
    const { hosted, serviceName } = request.selector;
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
    const { balancer, instances } = this.#find(request);
    const pick = balancer.pick(
      this.#random(),
      request.keyHash,
      request.leaveOut,
    );
    if (pick.kind === "busy") return "busy";
    if (pick.kind === "none") return undefined;
    // The selection was made for a stage of this kind.
    return instances.get(pick.instance.id) as ServiceInstance<Kind> | undefined;
  }

  source(sourceId: string): RegisteredSource | undefined {
    const { services, groups } = this.#state;
    const service = services.get(sourceId) ?? this.#replicas.get(sourceId);
    if (service === undefined) return undefined;
    const { identity: { serviceId, name, groupId }, metadata } = service;
    return {
      name,
      groupIds: new Set([groupId, ...groups.groupsOf(serviceId)]),
      labels: new Map(Object.entries(metadata.labels)),
    };
  }

  #find(request: InstanceRequest): Selected {
    const { selector } = request;
    let selected = this.#selected.get(selector);
    if (selected === undefined) {
      selected = {
        balancer: balancerOf(selector),
        version: -1,
        instances: new Map(),
      };
      this.#selected.set(selector, selected);
    }
    if (selected.version !== this.#version) this.#refresh(request, selected);
    return selected;
  }

  #refresh({ kind, selector }: InstanceRequest, selected: Selected): void {
    selected.version = this.#version;
    const { serviceName: name, groupId } = selector;
    const services = this.#state
      .select({ name, groupId, includeUnhealthy: true })
      .filter((service) => service.endpoint && hasLabels(selector, service));
    selected.balancer.set(services.map(instanceOf));
    selected.instances = new Map(services.map((service) => {
      const { serviceId: id, capabilities } = service.identity;
      const url = urlOf(service.endpoint!);
      const port = portOf(kind, {
        call: this.#caller(id, url, selected.balancer),
        incarnation: () => this.#pool.incarnation(url),
        hold: (records) => this.calls.hold(id, records),
      });
      return [id, {
        id,
        port,
        exactlyOnce: capabilities.includes(exactlyOnce),
      }];
    }));
  }

  #caller(id: string, url: string, balancer: Balancer): CallBytes {
    return async (method, request, limits: CallLimits) => {
      balancer.start(id);
      this.calls.start(id, limits.records);
      try {
        return await this.#pool.call(url, method, request, limits);
      } finally {
        balancer.end(id);
        this.calls.end(id, limits.records);
      }
    };
  }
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

function instanceOf(service: RegisteredService): Instance {
  const { identity, metadata, draining } = service;
  return {
    id: identity.serviceId,
    weight: metadata.weight,
    maxConcurrentRequests: metadata.maxConcurrentRequests,
    takesNew: !draining && healthOf(service) !== HealthStatus.Unhealthy,
  };
}
