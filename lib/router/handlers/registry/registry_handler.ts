/**
 * ServiceRegistry: the registered services. Registrations and changes go through the log. A
 * heartbeat renews a lease in the leader's memory, and becomes a command only if the health has
 * changed. A watch sends the present services and then every change in order, or ends if its reader
 * is too slow.
 */
import {
  serviceDrainMs,
  serviceDrainMsMax,
} from "../../../../clients/limits.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import {
  type Endpoint,
  HealthStatus,
} from "../../../../proto/messages/common.ts";
import type { Duration } from "../../../../proto/messages/google.ts";
import {
  EventType,
  type HeartbeatRequest,
  type HeartbeatResponse,
  type ListServicesRequest,
  type RegisteredService as WireService,
  type ServiceRegistryMethods,
} from "../../../../proto/messages/registry.ts";
import {
  LeaseKind,
  type Service as ServiceEntry,
} from "../../../../proto/messages/state.ts";
import {
  bareHost,
  dialledHostForm,
  endpointUrl,
  formOption,
} from "../../../base/address_forms.ts";
import { invalidArgument } from "../../../base/errors.ts";
import { requiredString } from "../../../base/options.ts";
import { durationOf, msOf, timestampOf } from "../../../base/wire_time.ts";
import type { LeaseKeeper } from "../../../core/cluster/consensus/lease_keeper.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { serviceLabelsMax } from "../../../core/cluster/limits.ts";
import { refusalError } from "../../../core/cluster/state/answer.ts";
import { badSourceId } from "../../../core/cluster/state/pull_assignments.ts";
import { checkedService } from "../../../core/cluster/state/service_rules.ts";
import { healthOf } from "../../../core/cluster/state/listings.ts";
import type { ServiceQuery } from "../../../core/cluster/state/services.ts";
import type { RegisteredService } from "../../../core/cluster/state/types.ts";
import {
  allowsPlaintext,
  type PlaintextRule,
  requireNoPlaintext,
} from "../../../core/net/access/plaintext_services.ts";
import type { CallContext, Handlers } from "../../../core/net/rpc/handler.ts";
import { listedPodServices } from "../../replicas/pod_directory.ts";
import { leaseTtlOf } from "../lease_ttl.ts";
import { nameFrom, requestIdOf } from "../request_id.ts";
import { serviceChange } from "./service_events.ts";
import { ServiceHeartbeats } from "./service_heartbeats.ts";

/** Records that a source may send before its first grant. */
const initialCredits = 1_000;

/** The calls of this node to services. */
export interface ServiceActivity {
  /** Records in flight to an instance. */
  pendingRecords(serviceId: string): bigint;
  /** Resolves when nothing is in flight to it. */
  serviceDrained(serviceId: string, signal: AbortSignal): Promise<void>;
}

type RegistryHandlers = Required<Handlers<ServiceRegistryMethods>>;
type Method<K extends keyof ServiceRegistryMethods> = RegistryHandlers[K];

export class RegistryHandler implements RegistryHandlers {
  readonly #replicated: ReplicatedState;
  readonly #leases: LeaseKeeper;
  readonly #activity: ServiceActivity;
  readonly #heartbeats: ServiceHeartbeats;
  readonly #plaintextRule: PlaintextRule;

  constructor(
    replicated: ReplicatedState,
    leases: LeaseKeeper,
    activity: ServiceActivity,
    plaintextRule: PlaintextRule = allowsPlaintext,
  ) {
    this.#plaintextRule = plaintextRule;
    this.#replicated = replicated;
    this.#leases = leases;
    this.#activity = activity;
    this.#heartbeats = new ServiceHeartbeats(replicated, leases);
  }

  register: Method<"register"> = async (request, context) => {
    const { identity, metadata, sidecarId } = request;
    const serviceId = requiredString(
      "identity.service_id",
      identity?.serviceId,
    );
    const endpoint = request.endpoint && dialledEndpoint(request.endpoint);
    const leaseTtlMs = leaseTtlOf(request.heartbeatInterval);
    const requestId = requestIdOf(context);
    const registrationId = nameFrom(requestId);
    const leaseId = `lease-${registrationId}`;
    const action = `register service "${serviceId}"`;
    requireNoPlaintext(
      action,
      endpoint && this.#plaintextRule(endpointUrl(endpoint), "service"),
    );
    const service: ServiceEntry = {
      identity,
      endpoint,
      metadata,
      sidecarId,
      registrationId,
      leaseId,
      leaseTtlMs,
      health: { status: HealthStatus.Healthy, message: "", components: {} },
      registeredAtMs: 0,
      expired: false,
      draining: false,
    };
    // The size is checked here: a request that every node refuses must not be sent to each of them.
    const checked = checkedService(service, 0);
    if ("refusal" in checked) throw refusalError(action, checked.refusal);
    const refused = badSourceId(metadata);
    if (refused) throw refusalError(action, refused.refusal);
    await this.#replicated.change(
      action,
      { registerService: { service } },
      context.signal,
      requestId,
    );
    return {
      success: true,
      registrationId,
      leaseId,
      leaseTtl: durationOf(leaseTtlMs),
      initialCredits: BigInt(initialCredits),
    };
  };

  deregister: Method<"deregister"> = async (request, context) => {
    const { serviceId, registrationId, graceful } = request;
    const { signal } = context;
    requiredString("service_id", serviceId);
    const drainMs = drainMsOf(request.drainTimeout);
    const requestId = requestIdOf(context);
    const action = `deregister service "${serviceId}"`;
    if (graceful) {
      await this.#replicated.change(
        action,
        {
          setServiceDraining: { serviceId, registrationId, draining: true },
        },
        signal,
        requestId,
      );
      await this.#drain(serviceId, drainMs, signal);
    }
    const pendingRecords = this.#activity.pendingRecords(serviceId);
    await this.#replicated.change(
      action,
      {
        deregisterService: { serviceId, registrationId },
      },
      signal,
      requestId,
    );
    return { success: true, pendingRecords };
  };

  heartbeat(
    requests: AsyncIterable<HeartbeatRequest>,
    { signal }: CallContext,
  ): AsyncIterable<MessageInit<HeartbeatResponse>> {
    return this.#heartbeats.answer(requests, signal);
  }

  listServices: Method<"listServices"> = async (request, { signal }) => {
    const query = queryOf(request, request.includeUnhealthy);
    const state = await this.#replicated.upToDate(signal);
    const services = state.services.list(query)
      .map((service) => this.#toWire(service));
    if (!request.includePods) return { services };
    const inPods = listedPodServices(
      state,
      query,
      (id) => this.#leases.heardAtMs({ kind: LeaseKind.Sidecar, id }),
    );
    return { services: [...services, ...inPods] };
  };

  async *watchServices(
    request: Parameters<Method<"watchServices">>[0],
    { signal }: CallContext,
  ): AsyncGenerator<
    { eventType: EventType; service: MessageInit<WireService> },
    void,
    void
  > {
    const { metadata } = this.#replicated;
    const query = queryOf(request, true);
    const state = await this.#replicated.upToDate(signal);
    // Without an await, so that no change is missed between the two.
    const index = metadata.appliedIndex;
    const present = state.services.list(query);
    for (const service of present) {
      yield { eventType: EventType.Added, service: this.#toWire(service) };
    }
    const changes = metadata.watch(
      index,
      signal,
      (event) => serviceChange(event, query) !== undefined,
    );
    for await (const { event } of changes) {
      const { eventType, service, partitions } = serviceChange(event, query)!;
      yield { eventType, service: this.#toWire(service, partitions) };
    }
  }

  getServiceEndpoints: Method<"getServiceEndpoints"> = async (
    request,
    { signal },
  ) => {
    const state = await this.#replicated.upToDate(signal);
    const services = state.select({
      name: request.serviceName,
      type: request.serviceType,
      groupId: request.groupId,
    });
    return {
      endpoints: services
        .filter(({ endpoint, draining }) => endpoint && !draining)
        .map((service) => ({
          serviceId: service.identity.serviceId,
          endpoint: service.endpoint,
          weight: service.metadata.weight || 1,
          health: healthOf(service),
          assignedPartitions: this.#partitionsOf(
            service.identity.serviceId,
            request.groupId,
          ),
        })),
    };
  };

  joinGroup: Method<"joinGroup"> = async (request, context) => {
    const { serviceId, groupId, stageId, partitionPreferences } = request;
    requiredString("service_id", serviceId);
    requiredString("group_id", groupId);
    const { group } = await this.#replicated.change(
      `add service "${serviceId}" to group "${groupId}"`,
      {
        joinGroup: {
          serviceId,
          handsOver: true,
          groupId,
          stageId,
          preferences: partitionPreferences,
        },
      },
      context.signal,
      requestIdOf(context),
    );
    return {
      success: true,
      generation: BigInt(group?.generation ?? 0),
      assignedPartitions: group?.partitions,
    };
  };

  leaveGroup: Method<"leaveGroup"> = async (request, context) => {
    const { serviceId, groupId, graceful } = request;
    requiredString("service_id", serviceId);
    requiredString("group_id", groupId);
    await this.#replicated.change(
      `remove service "${serviceId}" from group "${groupId}"`,
      { leaveGroup: { serviceId, groupId } },
      context.signal,
      requestIdOf(context),
    );
    if (graceful) {
      await this.#drain(serviceId, serviceDrainMs, context.signal);
    }
    return { success: true };
  };

  /** Waits until nothing is in flight to a service, for a limited time. */
  async #drain(
    serviceId: string,
    ms: number,
    signal: AbortSignal,
  ): Promise<void> {
    const enough = new AbortController();
    const timer = setTimeout(() => enough.abort(), ms);
    const either = AbortSignal.any([signal, enough.signal]);
    try {
      await this.#activity.serviceDrained(serviceId, either);
    } catch (error) {
      if (!enough.signal.aborted) throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  /** By default with its partitions in all groups. */
  #toWire(
    service: RegisteredService,
    assignedPartitions = this.#partitionsOf(service.identity.serviceId),
  ): MessageInit<WireService> {
    const { identity, endpoint, metadata, health } = service;
    const heardAtMs = this.#leases.heardAtMs({
      kind: LeaseKind.Service,
      id: identity.serviceId,
    });
    return {
      identity,
      endpoint,
      metadata,
      health: { ...health, status: healthOf(service) },
      registeredAt: timestampOf(service.registeredAtMs),
      lastHeartbeat: heardAtMs === undefined
        ? undefined
        : timestampOf(heardAtMs),
      assignedPartitions,
      load: this.#heartbeats.loads.of(service),
    };
  }

  /** Partitions of a service, in one group or in all its groups. */
  #partitionsOf(serviceId: string, groupId = ""): readonly number[] {
    const { groups } = this.#replicated.state;
    const ids = groupId === "" ? groups.groupsOf(serviceId) : [groupId];
    const partitions = ids.flatMap((id) =>
      groups.member(id, serviceId)?.assigned ?? []
    );
    return ids.length <= 1
      ? partitions
      : [...new Set(partitions)].sort((a, b) => a - b);
  }
}

/** Selects services. Every label is compared for each service, so their number is limited. */
function queryOf(
  { typeFilter: type, labelSelector: labels }: Pick<
    ListServicesRequest,
    "typeFilter" | "labelSelector"
  >,
  includeUnhealthy: boolean,
): ServiceQuery {
  const count = Object.keys(labels).length;
  if (count <= serviceLabelsMax) return { type, labels, includeUnhealthy };
  throw invalidArgument(
    "label_selector",
    `must have at most ${serviceLabelsMax} labels`,
    `${count} labels`,
  );
}

/**
 * Checks the endpoint and converts it to a form that every router can dial. If no router could, the
 * service gets the error now.
 */
function dialledEndpoint(endpoint: Endpoint): Endpoint {
  const host = formOption("endpoint.host", endpoint.host, dialledHostForm);
  return { ...endpoint, host: bareHost(host) };
}

function drainMsOf(timeout: Duration | undefined): number {
  const ms = msOf(timeout) ?? serviceDrainMs;
  if (ms >= 0 && ms <= serviceDrainMsMax) return ms;
  throw invalidArgument(
    "drain_timeout",
    `must be from 0 to ${serviceDrainMsMax} ms`,
    ms,
  );
}
