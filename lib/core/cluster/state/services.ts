/**
 * The registered services. Only one registration holds a service id. A later registration replaces
 * it, and requests of the replaced one are refused. If the lease of a service runs out, the service
 * is unhealthy. It is removed one lease time later, unless a heartbeat arrives before.
 */
import { Code } from "../../../base/errors.ts";
import type { HeldLease } from "../registry/lease.ts";
import {
  HealthStatus,
  type ServiceType,
} from "../../../../proto/messages/common.ts";
import {
  type DeregisterService,
  LeaseKind,
  type LeaseRef,
  type RegisterService,
  type SetServiceDraining,
  type SetServiceHealth,
  type SnapshotEntry,
} from "../../../../proto/messages/state.ts";
import { healthOf } from "./listings.ts";
import { NameIndex } from "./name_index.ts";
import { OrderedTable } from "./ordered_table.ts";
import { done, noRoomFor, notFound, refuse } from "./rules.ts";
import { badSize, checkedService, normalizedHealth } from "./service_rules.ts";
import type {
  Aggregate,
  AppliedAt,
  Outcome,
  Refused,
  RegisteredService,
  SnapshotEntries,
  StateEvent,
} from "./types.ts";
import { sourceIdLabel } from "./pull_assignments.ts";

/** Registered services. One more is ResourceExhausted. */
export const servicesMax = 1_000_000;

/** Selects services. A field that is missing or empty matches all services. */
export interface ServiceQuery {
  readonly type?: ServiceType;
  /** The name that all instances of a service share. */
  readonly name?: string;
  /** The group id that the service registered with. */
  readonly groupId?: string;
  /** Labels that the service must have. */
  readonly labels?: { readonly [name: string]: string };
  /** True to include unhealthy services. @default false */
  readonly includeUnhealthy?: boolean;
}

/** Read access to the services. */
export interface ServicesView {
  readonly size: number;
  get(serviceId: string): RegisteredService | undefined;
  /** The matching services, in order of their id. */
  list(query?: ServiceQuery): RegisteredService[];
  /** Of the services whose label names this source, the one with the last id. */
  replicaOf(sourceId: string): RegisteredService | undefined;
}

/** True if a service matches a query. */
export function matchesQuery(
  service: RegisteredService,
  query: ServiceQuery,
): boolean {
  const { identity, metadata } = service;
  if (query.type && identity.serviceType !== query.type) return false;
  if (query.name && identity.name !== query.name) return false;
  if (query.groupId && identity.groupId !== query.groupId) return false;
  if (!query.includeUnhealthy && healthOf(service) === HealthStatus.Unhealthy) {
    return false;
  }
  for (const [name, value] of Object.entries(query.labels ?? {})) {
    if (!Object.hasOwn(metadata.labels, name)) return false;
    if (metadata.labels[name] !== value) return false;
  }
  return true;
}

/** The services, by id. */
export class Services implements Aggregate, ServicesView {
  readonly #table: OrderedTable<RegisteredService> = new OrderedTable();
  readonly #byName: NameIndex = new NameIndex();
  readonly #byGroup: NameIndex = new NameIndex();
  readonly #bySource: NameIndex = new NameIndex();

  get size(): number {
    return this.#table.size;
  }

  get(serviceId: string): RegisteredService | undefined {
    return this.#table.get(serviceId);
  }

  list(query: ServiceQuery = {}): RegisteredService[] {
    const found: RegisteredService[] = [];
    for (const service of this.#candidates(query)) {
      if (matchesQuery(service, query)) found.push(service);
    }
    return found;
  }

  replicaOf(sourceId: string): RegisteredService | undefined {
    const id = this.#bySource.ids(sourceId).at(-1);
    return id === undefined ? undefined : this.#table.get(id);
  }

  /** All leases, in order of the services' ids. */
  leases(): HeldLease[] {
    return Array.from(this.#table.values(), (service) => {
      const { leaseTtlMs: ttlMs, expired } = service;
      return { lease: leaseOf(service), ttlMs, expired };
    });
  }

  register({ service }: RegisterService, { atMs }: AppliedAt): Outcome {
    const checked = checkedService(service, atMs);
    if ("kind" in checked) return checked;
    const id = checked.identity.serviceId;
    const before = this.#table.get(id);
    if (!before && this.size >= servicesMax) {
      return noRoomFor("identity.service_id", "services", servicesMax);
    }
    this.#put(checked, before);
    return done([
      before
        ? { kind: "serviceModified", service: checked, before }
        : { kind: "serviceAdded", service: checked },
      {
        kind: "leaseStarted",
        lease: leaseOf(checked),
        ttlMs: checked.leaseTtlMs,
      },
    ]);
  }

  deregister({ serviceId, registrationId }: DeregisterService): Outcome {
    const held = this.#heldBy(serviceId, registrationId);
    return "refusal" in held ? held : done(this.#remove(held));
  }

  setHealth(command: SetServiceHealth): Outcome {
    const before = this.#heldBy(command.serviceId, command.registrationId);
    if ("refusal" in before) return before;
    const health = normalizedHealth(command.health);
    const bad = badSize("health", health);
    if (bad) return bad;
    const service = { ...before, health };
    this.#put(service, before);
    return done([{ kind: "serviceHealthChanged", service, before }]);
  }

  setDraining(command: SetServiceDraining): Outcome {
    const before = this.#heldBy(command.serviceId, command.registrationId);
    if ("refusal" in before) return before;
    if (before.draining === command.draining) return done([]);
    const service = { ...before, draining: command.draining };
    this.#put(service, before);
    return done([{ kind: "serviceModified", service, before }]);
  }

  /** Marks a service as unhealthy when its lease runs out. */
  expire(lease: LeaseRef): readonly StateEvent[] {
    return this.#setExpired(lease, true);
  }

  /** Makes an expired service live again after a heartbeat. */
  revive(lease: LeaseRef): readonly StateEvent[] {
    return this.#setExpired(lease, false);
  }

  /** Removes a service that sent no heartbeat after its lease expired. */
  removeExpired({ id, registrationId }: LeaseRef): readonly StateEvent[] {
    const service = this.#table.get(id);
    return service?.expired && service.registrationId === registrationId
      ? this.#remove(service)
      : [];
  }

  freeze(): SnapshotEntries {
    return this.#table.fork().map((service) => ({ service }));
  }

  load({ service }: SnapshotEntry): boolean {
    if (!service) return false;
    // Services in a snapshot were validated at their registration.
    this.#put(service as RegisteredService, undefined);
    return true;
  }

  #setExpired(
    lease: LeaseRef,
    expired: boolean,
  ): readonly StateEvent[] {
    const before = this.#table.get(lease.id);
    if (before?.registrationId !== lease.registrationId) return [];
    if (before.expired === expired) return [];
    const service = { ...before, expired };
    this.#put(service, before);
    return [
      { kind: expired ? "leaseExpired" : "leaseRevived", lease },
      { kind: "serviceHealthChanged", service, before },
    ];
  }

  /** Returns the service if this registration holds it, or else a refusal. */
  #heldBy(
    serviceId: string,
    registrationId: string,
  ): RegisteredService | Refused {
    const service = this.#table.get(serviceId);
    if (!service) {
      return notFound("service_id", "registered service", serviceId);
    }
    if (service.registrationId === registrationId) return service;
    return refuse(
      Code.FailedPrecondition,
      "registration_id",
      `must be that of the present registration of service "${serviceId}"`,
      registrationId,
    );
  }

  #candidates({ name, groupId }: ServiceQuery): Iterable<RegisteredService> {
    if (!name && !groupId) return this.#table.values();
    const ids = name ? this.#byName.ids(name) : this.#byGroup.ids(groupId!);
    return ids.map((id) => this.#table.get(id)!);
  }

  #put(
    service: RegisteredService,
    before: RegisteredService | undefined,
  ): void {
    const { serviceId, name, groupId } = service.identity;
    if (before) this.#unindex(before);
    this.#byName.add(name, serviceId);
    this.#byGroup.add(groupId, serviceId);
    this.#bySource.add(service.metadata.labels[sourceIdLabel] ?? "", serviceId);
    this.#table.set(serviceId, service);
  }

  #remove(service: RegisteredService): StateEvent[] {
    this.#unindex(service);
    this.#table.delete(service.identity.serviceId);
    return [
      { kind: "serviceRemoved", service },
      { kind: "leaseEnded", lease: leaseOf(service) },
    ];
  }

  #unindex({ identity, metadata }: RegisteredService): void {
    const { serviceId, name, groupId } = identity;
    this.#byName.remove(name, serviceId);
    this.#byGroup.remove(groupId, serviceId);
    this.#bySource.remove(metadata.labels[sourceIdLabel] ?? "", serviceId);
  }
}

function leaseOf(service: RegisteredService): LeaseRef {
  return {
    kind: LeaseKind.Service,
    id: service.identity.serviceId,
    registrationId: service.registrationId,
  };
}
