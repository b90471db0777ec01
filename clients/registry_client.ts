/** Registers services with a router, sends their heartbeats, and finds other services. */
import { Code, ConveyorError } from "../lib/base/errors.ts";
import { requiredString, timeOption } from "../lib/base/options.ts";
import {
  callNames,
  type ConnectOptions,
} from "../lib/core/net/channel_options.ts";
import { callTimeoutMs } from "../lib/core/net/limits.ts";
import { onlyItem } from "../lib/core/net/only_item.ts";
import { reopened } from "../lib/core/net/reopening.ts";
import type { CallOptions } from "../lib/core/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import type {
  EndpointInfo,
  GetServiceEndpointsRequest,
  HeartbeatRequest,
  HeartbeatResponse,
  JoinGroupRequest,
  JoinGroupResponse,
  ListServicesRequest,
  RegisteredService,
  RegisterRequest,
  RegisterResponse,
  ServiceEvent,
  WatchServicesRequest,
} from "../proto/messages/registry.ts";
import { registryService } from "../proto/services.ts";
import { Client } from "./client.ts";
import { serviceDrainMs } from "./limits.ts";
import { Resent } from "./resent.ts";
import { RouterChannel } from "./router_channel.ts";
import { ServiceWatch } from "./service_watch.ts";

const { methods } = registryService;

/** Options of `RegistryClient.deregister`. */
export interface DeregisterOptions extends CallOptions {
  /** Sends it nothing new, and waits for its records in flight. @default false */
  readonly graceful?: boolean;
  /** Drain timeout in ms; at most one hour. @default 10000 */
  readonly drainTimeoutMs?: number;
}

/**
 * Registers and finds services, through one or several routers of a cluster. If a router is lost,
 * the call is repeated on another one, and still takes effect once.
 *
 * Every method rejects with a `ConveyorError`: `NotFound` with the id if there is no such service
 * or group, `FailedPrecondition` if the registration was replaced, `InvalidArgument` that names the
 * field, and `Unavailable` if no router or no majority of them can be reached.
 *
 * @example Register a service, and find it
 * ```ts
 * import { RegistryClient, ServiceType } from "@conveyor/grpc";
 *
 * async function find(routers: readonly string[]): Promise<number> {
 *   await using registry = await RegistryClient.connect(routers);
 *   const { registrationId } = await registry.register({
 *     identity: { serviceId: "enrich-1", name: "enrich", serviceType: ServiceType.Transform },
 *     endpoint: { host: "10.0.0.7", port: 50051 },
 *   });
 *   const found = await registry.endpoints({ serviceName: "enrich" });
 *   await registry.deregister("enrich-1", registrationId);
 *   return found.length;
 * }
 * ```
 */
export class RegistryClient extends Client {
  /** The options that the calls of this client take. */
  protected override readonly callNames: readonly string[] = [
    ...callNames,
    "graceful",
    "drainTimeoutMs",
  ];

  /** Connects to a router, or to the first of several that answers. */
  static async connect(
    routers: string | readonly string[],
    options?: ConnectOptions,
  ): Promise<RegistryClient> {
    return new RegistryClient(await RouterChannel.connect(routers, options));
  }

  /** Registers a service. Replaces an earlier registration of the same id. */
  async register(
    request: MessageInit<RegisterRequest>,
    options?: CallOptions,
  ): Promise<RegisterResponse> {
    requiredString("identity.serviceId", request.identity?.serviceId);
    const message = await this.call(methods.register, request, options);
    if (message.success) return message;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Cannot register service "${request.identity?.serviceId}": the router refused it`,
    );
  }

  /** Deregisters a service. Resolves with the number of its records that were still in flight. */
  async deregister(
    serviceId: string,
    registrationId: string,
    options: DeregisterOptions = {},
  ): Promise<bigint> {
    const { graceful = false, drainTimeoutMs, ...call } = options;
    const drainMs = timeOption(
      "drainTimeoutMs",
      drainTimeoutMs,
      serviceDrainMs,
      0,
    );
    // The router answers after the drain or its timeout.
    const timeoutMs = options.timeoutMs ??
      (graceful ? drainMs + callTimeoutMs : callTimeoutMs);
    const { pendingRecords } = await this.call(
      methods.deregister,
      {
        serviceId: requiredString("serviceId", serviceId),
        registrationId: requiredString("registrationId", registrationId),
        graceful,
        drainTimeout: {
          seconds: BigInt(Math.trunc(drainMs / 1_000)),
          nanos: Math.trunc(drainMs % 1_000) * 1_000_000,
        },
      },
      { ...call, timeoutMs },
    );
    return pendingRecords;
  }

  /**
   * Sends heartbeats and yields one answer to each, in order. One stream can carry the heartbeats
   * of many services, which costs the router less. It outlasts a reset by a proxy. If the router is lost, the stream ends with the
   * error: open another one with the same registrations.
   */
  async *heartbeats(
    requests: AsyncIterable<MessageInit<HeartbeatRequest>>,
    options?: CallOptions,
  ): AsyncIterable<HeartbeatResponse> {
    // A caller can yield one object many times, so each request gets its own.
    const beats = new Resent((async function* () {
      for await (const request of requests) yield { ...request };
    })());
    const answers = reopened(
      (call) =>
        this.transport.stream(methods.heartbeat, beats.requests(), call()),
      options,
    );
    try {
      for await (const answer of answers) {
        const [oldest] = beats.kept;
        beats.kept.delete(oldest!);
        yield answer;
      }
    } finally {
      beats.close();
    }
  }

  /** The selected services, in order of their id; only healthy ones by default. */
  async listServices(
    request: MessageInit<ListServicesRequest> = {},
    options?: CallOptions,
  ): Promise<readonly RegisteredService[]> {
    const { services } = await this.call(
      methods.listServices,
      request,
      options,
    );
    return services;
  }

  /**
   * Yields the present services as Added, then every change in order. Ends with `Aborted` if the
   * caller reads too slowly, and with `Unavailable` if the router is lost: call it again then. After a
   * reset by a proxy, it goes on with what has changed meanwhile.
   */
  watchServices(
    request: MessageInit<WatchServicesRequest> = {},
    options?: CallOptions,
  ): AsyncIterable<ServiceEvent> {
    const watch = new ServiceWatch();
    return reopened((call) =>
      watch.follow(
        this.transport.stream(methods.watchServices, onlyItem(request), call()),
        () => this.listServices({ ...request, includeUnhealthy: true }, call()),
      ), options);
  }

  /** Addresses of the healthy instances of a service, or of the members of a group. */
  async endpoints(
    request: MessageInit<GetServiceEndpointsRequest>,
    options?: CallOptions,
  ): Promise<readonly EndpointInfo[]> {
    const { endpoints } = await this.call(
      methods.getServiceEndpoints,
      request,
      options,
    );
    return endpoints;
  }

  /**
   * Adds a registered service to a group. Resolves with its present partitions. Partitions that
   * another member must release first come with a later heartbeat.
   */
  async joinGroup(
    request: MessageInit<JoinGroupRequest>,
    options?: CallOptions,
  ): Promise<JoinGroupResponse> {
    requiredString("serviceId", request.serviceId);
    requiredString("groupId", request.groupId);
    return await this.call(methods.joinGroup, request, options);
  }

  /** Removes a service from a group. With `graceful` it first waits for its records in flight. */
  async leaveGroup(
    serviceId: string,
    groupId: string,
    graceful = false,
    options?: CallOptions,
  ): Promise<void> {
    await this.call(
      methods.leaveGroup,
      {
        serviceId: requiredString("serviceId", serviceId),
        groupId: requiredString("groupId", groupId),
        graceful,
      },
      { timeoutMs: callTimeoutMs, ...options },
    );
  }
}
