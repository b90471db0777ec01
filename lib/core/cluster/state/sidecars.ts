/**
 * The registered sidecars. Only one registration holds a sidecar id, and it has a lease like that
 * of a service. The state also stores the assignments that each sidecar has received. So a new
 * leader knows them, and sends no assignment twice and forgets none.
 */
import { Code } from "../../../base/errors.ts";
import type { HeldLease } from "../registry/lease.ts";
import type { PlaceableSidecar } from "../registry/placement.ts";
import { hashText } from "../registry/rendezvous.ts";
import { ServiceType } from "../../../../proto/messages/sidecar.ts";
import { StageType } from "../../../../proto/messages/router.ts";
import {
  type DeregisterSidecar,
  LeaseKind,
  type LeaseRef,
  type RegisterSidecar,
  type SetSidecarDraining,
  type SetSidecarHealth,
  type Sidecar,
  type SnapshotEntry,
  type TellSidecar,
} from "../../../../proto/messages/state.ts";
import { NameIndex } from "./name_index.ts";
import { OrderedTable } from "./ordered_table.ts";
import { done, noRoomFor, notFound, refuse } from "./rules.ts";
import { byName } from "./service_rules.ts";
import { checkedSidecar } from "./sidecar_rules.ts";
import type {
  Aggregate,
  AppliedAt,
  Outcome,
  Refused,
  SnapshotEntries,
  StateEvent,
} from "./types.ts";

/** Registered sidecars. One more is ResourceExhausted. */
export const sidecarsMax = 100_000;

/** Read access to the sidecars. */
export interface SidecarsView {
  readonly size: number;
  get(sidecarId: string): Readonly<Sidecar> | undefined;
  /** All sidecars, or the sidecars with a service of this name, in order of their id. */
  list(serviceName?: string): Readonly<Sidecar>[];
}

/** The sidecars, by id. */
export class Sidecars implements Aggregate, SidecarsView {
  readonly #table: OrderedTable<Readonly<Sidecar>> = new OrderedTable();
  readonly #byService: NameIndex = new NameIndex();
  /** The results of `hosting` by service and stage type, until a sidecar with that service changes. */
  readonly #hosts: Map<string, Map<number, readonly PlaceableSidecar[]>> =
    new Map();

  get size(): number {
    return this.#table.size;
  }

  get(sidecarId: string): Readonly<Sidecar> | undefined {
    return this.#table.get(sidecarId);
  }

  list(serviceName = ""): Readonly<Sidecar>[] {
    if (serviceName === "") return [...this.#table.values()];
    return this.#byService.ids(serviceName).map((id) => this.#table.get(id)!);
  }

  /** The sidecars that can run a stage of this service, in order of their id. */
  hosting(service: string, stageType: number): readonly PlaceableSidecar[] {
    const known = this.#hosts.get(service)?.get(stageType);
    if (known) return known;
    const ids = this.#byService.ids(service);
    if (ids.length === 0) return [];
    const hosts = ids.map((id) => placeable(this.#table.get(id)!))
      .filter((each) => each.localEndpoint(service, stageType) !== undefined);
    const byType = this.#hosts.get(service) ?? new Map();
    this.#hosts.set(service, byType.set(stageType, hosts));
    return hosts;
  }

  /** All leases, in order of the sidecars' ids. */
  leases(): HeldLease[] {
    return Array.from(this.#table.values(), (sidecar) => {
      const { leaseTtlMs: ttlMs, expired } = sidecar;
      return { lease: leaseOf(sidecar), ttlMs, expired };
    });
  }

  register({ sidecar }: RegisterSidecar, { atMs }: AppliedAt): Outcome {
    const checked = checkedSidecar(sidecar, atMs);
    if ("refusal" in checked) return checked;
    const { sidecarId, leaseTtlMs: ttlMs } = checked;
    if (!this.#table.has(sidecarId) && this.size >= sidecarsMax) {
      return noRoomFor("sidecar_id", "sidecars", sidecarsMax);
    }
    const lease = leaseOf(checked);
    return done([
      this.#put(checked),
      { kind: "leaseStarted", lease, ttlMs },
    ]);
  }

  deregister({ sidecarId, registrationId }: DeregisterSidecar): Outcome {
    const held = this.#heldBy(sidecarId, registrationId);
    return "refusal" in held ? held : done(this.#remove(held));
  }

  setHealth(command: SetSidecarHealth): Outcome {
    const before = this.#heldBy(command.sidecarId, command.registrationId);
    if ("refusal" in before) return before;
    const names = new Set(before.services.map((each) => each.serviceName));
    const unhealthy = [...new Set(command.unhealthy)]
      .filter((name) => names.has(name)).sort();
    const same = unhealthy.length === before.unhealthy.length &&
      unhealthy.every((name, i) => name === before.unhealthy[i]);
    return done(same ? [] : [this.#put({ ...before, unhealthy })]);
  }

  setDraining(command: SetSidecarDraining): Outcome {
    const before = this.#heldBy(command.sidecarId, command.registrationId);
    if ("refusal" in before) return before;
    const { draining } = command;
    return done(
      before.draining === draining ? [] : [
        this.#put({ ...before, draining, toldDraining: false }),
      ],
    );
  }

  /**
   * Stores the assignments that a sidecar has received. No event follows, because nothing else
   * depends on them.
   */
  tell(command: TellSidecar): Outcome {
    const before = this.#heldBy(command.sidecarId, command.registrationId);
    if ("refusal" in before) return before;
    const { told, toldDraining } = command;
    this.#put({ ...before, told: byName(told), toldDraining });
    return done([]);
  }

  /** Marks a sidecar as expired when its lease runs out. It no longer runs stages. */
  expire(lease: LeaseRef): readonly StateEvent[] {
    return this.#setExpired(lease, true);
  }

  /** Makes an expired sidecar live again after a heartbeat. */
  revive(lease: LeaseRef): readonly StateEvent[] {
    return this.#setExpired(lease, false);
  }

  /** Removes a sidecar that sent no heartbeat after its lease expired. */
  removeExpired({ id, registrationId }: LeaseRef): readonly StateEvent[] {
    const sidecar = this.#table.get(id);
    return sidecar?.expired && sidecar.registrationId === registrationId
      ? this.#remove(sidecar)
      : [];
  }

  freeze(): SnapshotEntries {
    return this.#table.fork().map((sidecar) => ({ sidecar }));
  }

  load({ sidecar }: SnapshotEntry): boolean {
    if (!sidecar) return false;
    this.#put(sidecar);
    return true;
  }

  #setExpired(lease: LeaseRef, expired: boolean): readonly StateEvent[] {
    const before = this.#table.get(lease.id);
    if (before?.registrationId !== lease.registrationId) return [];
    if (before.expired === expired) return [];
    return [
      { kind: expired ? "leaseExpired" : "leaseRevived", lease },
      this.#put({ ...before, expired }),
    ];
  }

  /** Returns the sidecar if this registration holds it, or else a refusal. */
  #heldBy(
    sidecarId: string,
    registrationId: string,
  ): Readonly<Sidecar> | Refused {
    const sidecar = this.#table.get(sidecarId);
    if (!sidecar) {
      return notFound("sidecar_id", "registered sidecar", sidecarId);
    }
    if (sidecar.registrationId === registrationId) return sidecar;
    return refuse(
      Code.FailedPrecondition,
      "registration_id",
      `must be that of the present registration of sidecar "${sidecarId}"`,
      registrationId,
    );
  }

  #put(sidecar: Readonly<Sidecar>): StateEvent {
    const { sidecarId, services } = sidecar;
    const before = this.#table.get(sidecarId);
    if (before?.services !== services) {
      if (before) this.#unindex(before);
      for (const { serviceName } of services) {
        this.#byService.add(serviceName, sidecarId);
      }
    }
    for (const { serviceName } of services) this.#hosts.delete(serviceName);
    this.#table.set(sidecarId, sidecar);
    const change = before ? "modified" : "added";
    return { kind: "sidecarChanged", change, sidecar, before };
  }

  #remove(sidecar: Readonly<Sidecar>): StateEvent[] {
    this.#unindex(sidecar);
    this.#table.delete(sidecar.sidecarId);
    const before = sidecar;
    return [
      { kind: "sidecarChanged", change: "removed", sidecar, before },
      { kind: "leaseEnded", lease: leaseOf(sidecar) },
    ];
  }

  #unindex({ sidecarId, services }: Readonly<Sidecar>): void {
    for (const { serviceName } of services) {
      this.#byService.remove(serviceName, sidecarId);
      this.#hosts.delete(serviceName);
    }
  }
}

/** A cache, because the placement of every pipeline needs the same sidecars. */
const placeables = new WeakMap<Readonly<Sidecar>, PlaceableSidecar>();

export function placeable(sidecar: Readonly<Sidecar>): PlaceableSidecar {
  let made = placeables.get(sidecar);
  if (!made) placeables.set(sidecar, made = placeableOf(sidecar));
  return made;
}

/**
 * A sidecar as placement sees it. Unhealthy services are left out. An expired or draining sidecar
 * has no services.
 */
function placeableOf(sidecar: Readonly<Sidecar>): PlaceableSidecar {
  const { sidecarId: id, endpoint, unhealthy, expired, draining } = sidecar;
  const working = expired || draining
    ? []
    : sidecar.services.filter((each) => !unhealthy.includes(each.serviceName));
  const byName = Map.groupBy(working, ({ serviceName }) => serviceName);
  return {
    id,
    hash: hashText(id),
    endpoint,
    localEndpoint: (name, stageType) =>
      byName.get(name)?.find(({ serviceType }) =>
        mayRun(serviceType, stageType)
      )?.localEndpoint,
  };
}

/** Sidecars have no service type for lookups, so a service of any type can run a lookup. */
function mayRun(serviceType: ServiceType, stageType: number): boolean {
  return serviceType === ServiceType.Unspecified ||
    stageType === StageType.Lookup || serviceType === stageType;
}

function leaseOf({ sidecarId, registrationId }: Readonly<Sidecar>): LeaseRef {
  return { kind: LeaseKind.Sidecar, id: sidecarId, registrationId };
}
