/**
 * The directory of routers and sidecars: it selects the instances for a stage, balances between them, and connects.
 * The selection is computed when services change, not for each batch. A sidecar prefers the instances in its own pod.
 */
import { ServiceType } from "../../../proto/messages/common.ts";
import { systemClock } from "../../base/clock.ts";
import { quote, UnansweredError } from "../../base/errors.ts";
import type { Random } from "../../base/random.ts";
import {
  isCallable,
  isSelected,
  lackOfPod,
  type Listing,
  ofType,
  takesCalls,
} from "../../metadata/state/listings.ts";
import type { ChannelPool } from "../../net/channel_pool.ts";
import type { InstanceConnection } from "../../records/flow/calls/stage_ports.ts";
import type {
  InstanceRequest,
  Picked,
  RegisteredSource,
  Replicas,
  ServedKind,
  ServedStage,
} from "../../records/flow/ports.ts";
import { isByKey } from "../../records/flow/stages/lane_rules.ts";
import type { ServiceSelection } from "../../records/pipeline/types.ts";
import { Replica } from "../../records/replicas/replica.ts";
import { ReplicaSet } from "../../records/replicas/replica_set.ts";
import type { Role } from "../../records/replicas/statement.ts";
import { CallsInFlight } from "../calls_in_flight.ts";
import { throughSidecar } from "./passed_call.ts";
import { PodSets } from "./pod_sets.ts";

export type ReplicaChannels = Pick<
  ChannelPool,
  "call" | "incarnation" | "keepOnly"
>;

/** The instances that a stage selects. */
interface Selected extends Pick<Replicas, "absence"> {
  readonly all: ReplicaSet;
  /** The healthy instances in the own pod, if other pods have some too. */
  readonly near: ReplicaSet | undefined;
  /** The list from which they were selected. */
  readonly from: readonly Listing[];
  readonly healthy: readonly Listing[];
  /** Made at the first call of a stage that keeps its pod. */
  pods?: PodSets;
}

export const roleTypes: Readonly<Record<Role, ServiceType>> = {
  transform: ServiceType.Transform,
  lookup: ServiceType.Lookup,
  sink: ServiceType.Sink,
};

export class ReplicaDirectory {
  readonly calls: CallsInFlight = new CallsInFlight();
  readonly #channels: ReplicaChannels;
  readonly #random: Random;
  /** By version of a stage, as two versions may run one after the other. */
  readonly #selected: WeakMap<ServiceSelection, Selected> = new WeakMap();
  /** Stages that call one instance share it, and so its limits. */
  readonly #replicas: Map<string, { [role in Role]?: Replica }> = new Map();
  #listed: readonly Listing[] = [];
  #byName: ReadonlyMap<string, readonly Listing[]> = new Map();
  /** Instances that have left the list with calls in flight. */
  readonly #leaving: Set<Listing> = new Set();
  /** Since when no call has reached an instance, by id. */
  readonly #unreachedMs: Map<string, number> = new Map();
  /** The instances whose keys have moved, although they are listed as healthy. */
  #givenUp: ReadonlySet<string> = new Set();

  constructor(channels: ReplicaChannels, random: Random) {
    this.#channels = channels;
    this.#random = random;
  }

  /** Replaces all instances. */
  set(listings: readonly Listing[]): void {
    const keys = new Set(listings.map(keyOf));
    for (const key of this.#replicas.keys()) {
      if (!keys.has(key)) this.#replicas.delete(key);
    }
    const ids = new Set(listings.map(({ id }) => id));
    for (const before of this.#listed) {
      if (!ids.has(before.id)) this.#finishCalls(before);
    }
    for (const id of this.#unreachedMs.keys()) {
      if (!ids.has(id)) this.#unreachedMs.delete(id);
    }
    this.#listed = listings;
    this.#byName = Map.groupBy(listings, ({ name }) => name);
    this.hangUp();
  }

  /** Moves the keys of the instances that have been out of reach for so long, and returns all others. True if any move. */
  giveUpAfter(ms: number): boolean {
    const latestMs = systemClock.monotonicMs() - ms;
    const ids = new Set(
      this.#unreachedMs.entries().filter(([, sinceMs]) => sinceMs <= latestMs)
        .map(([id]) => id),
    );
    if (ids.symmetricDifference(this.#givenUp).size === 0) return false;
    this.#givenUp = ids;
    this.set([...this.#listed]);
    return true;
  }

  /** Closes the connections that no instance needs. A healthy old sidecar may still settle records that were relayed to it. */
  hangUp(): void {
    const needed = [...this.#listed, ...this.#leaving]
      .filter((each) => isCallable(each) || each.isHealthy);
    this.#channels.keepOnly(new Set(needed.map(({ url }) => url)));
  }

  /** The instances with this name. An empty name matches all. */
  named(name: string): readonly Listing[] {
    return name === "" ? this.#listed : this.#byName.get(name) ?? [];
  }

  pick<Kind extends ServedKind>(request: InstanceRequest<Kind>): Picked<Kind> {
    const { near, all } = this.#find(request);
    const { replicasWanted = 0 } = request;
    const overflows = near && replicasWanted > near.healthy.length &&
      near.healthy.every(({ calls }) => calls > 0);
    const picked = overflows ? undefined : near?.pick(request);
    return picked && picked !== "unaccepted" ? picked : all.pick(request);
  }

  /** As `pick`, for a stage that keeps its pod. `sidecarId` is that of the caller. */
  pickInOnePod<Kind extends ServedKind>(
    request: InstanceRequest<Kind>,
    sidecarId: string,
  ): Picked<Kind> {
    const selected = this.#find(request);
    selected.pods ??= new PodSets(
      request,
      sidecarId,
      selected.healthy,
      (inPod) => {
        const set = new ReplicaSet(request.selector, this.#random);
        set.set(inPod.map((each) => this.#replica(each, request.kind as Role)));
        return set;
      },
    );
    const picked = selected.pods.pick(request);
    // A record waits if an unhealthy instance accepts its type.
    return picked === "unaccepted" ? selected.all.pick(request) : picked;
  }

  replicas(stage: ServedStage): Replicas {
    const { near, all, absence } = this.#find(stage);
    const preferred = near ?? all;
    const wanted = Math.min(stage.replicasWanted ?? 0, all.healthy.length);
    const healthy = Math.max(wanted, preferred.healthy.length);
    const { isFull } = wanted > preferred.healthy.length ? all : preferred;
    return { healthy, absence, dropsRepeats: all.dropsRepeats, isFull };
  }

  /** A stream does not name its pod. So outside of that pod, a source has only what all pods state for its name. */
  podSource(name: string): RegisteredSource | undefined {
    const inPods = (this.#byName.get(name) ?? [])
      .filter(({ pod, type }) => pod && type === ServiceType.Source);
    const sources = inPods.some(isOwn) ? inPods.filter(isOwn) : inPods;
    if (sources[0] === undefined) return undefined;
    const groupIds = sources[0].groupIds.filter((id) =>
      sources.every((each) => each.groupIds.includes(id))
    );
    const labels = Object.entries(sources[0].labels).filter(([label, value]) =>
      sources.every((each) => each.labels[label] === value)
    );
    return { name, groupIds: new Set(groupIds), labels: new Map(labels) };
  }

  /**
   * Keeps the connection until its calls end. The router that deregistered a service has waited only for its own
   * calls. A service of a pod is often unhealthy by then, as it stops listening before it gives its last answers.
   */
  #finishCalls(listing: Listing): void {
    const { id, isHealthy, pod } = listing;
    if (this.calls.of(id) === 0 || !isHealthy && !pod) return;
    this.#leaving.add(listing);
    void this.calls.none(id, new AbortController().signal).then(() => {
      this.#leaving.delete(listing);
      this.hangUp();
    });
  }

  #find(stage: ServedStage): Selected {
    const { kind, selector } = stage;
    const known = this.#selected.get(selector);
    if (known?.from === this.#listed) return known;
    // A relay calls no service.
    const role = kind as Role;
    const named = this.named(selector.serviceName);
    const fitting = ofType(named, roleTypes[role])
      .filter((each) => isSelected(selector, each) && isCallable(each));
    const working = fitting.filter(takesCalls);
    const reached = working.filter(({ id }) => !this.#givenUp.has(id));
    const healthy = isByKey(stage) && reached.length > 0 ? reached : working;
    const replicaOf = (listing: Listing) => this.#replica(listing, role);
    const all = known?.all ?? new ReplicaSet(selector, this.#random);
    all.set(healthy.map(replicaOf), fitting.map(replicaOf));
    // All pods must send a key to the same instance.
    const own = isByKey(stage) ? [] : healthy.filter(isOwn);
    const near = own.length > 0 && own.length < healthy.length
      ? new ReplicaSet(selector, this.#random)
      : undefined;
    near?.set(own.map(replicaOf));
    const message = fitting.length === 0 && whyNone(role, selector, named);
    const absence = message ? { code: "UNAVAILABLE", message } : undefined;
    const selected = { all, near, absence, healthy, from: this.#listed };
    this.#selected.set(selector, selected);
    return selected;
  }

  #replica(listing: Listing, role: Role): Replica {
    const { id, weight = 1, stated } = listing;
    const key = keyOf(listing);
    const byRole = this.#replicas.get(key) ?? {};
    this.#replicas.set(key, byRole);
    const { call, incarnation } = this.#connection(listing);
    return byRole[role] ??= new Replica({
      id,
      role,
      weight,
      registered: stated,
      incarnation,
      hold: (records) => this.calls.hold(id, records),
      call: async (method, request, limits) => {
        this.calls.start(id, limits.records);
        try {
          const answer = await call(method, request, limits);
          this.#unreachedMs.delete(id);
          return answer;
        } catch (error) {
          this.#noteFailure(id, error);
          throw error;
        } finally {
          this.calls.end(id, limits.records);
        }
      },
    });
  }

  #noteFailure(id: string, error: unknown): void {
    if (!(error instanceof UnansweredError)) this.#unreachedMs.delete(id);
    else if (error.reason === "unsent" && !this.#unreachedMs.has(id)) {
      this.#unreachedMs.set(id, systemClock.monotonicMs());
    }
  }

  #connection({ url, name, pod }: Listing): InstanceConnection {
    const direct: InstanceConnection = {
      call: (method, request, limits) =>
        this.#channels.call(url, method, request, limits),
      incarnation: () => this.#channels.incarnation(url),
    };
    return pod?.reach === "sidecar"
      ? throughSidecar(direct.call, name, pod)
      : direct;
  }
}

/** An instance that is listed again with the same data keeps the count of its calls. */
function keyOf({ id, url, weight, stated }: Listing): string {
  return JSON.stringify([id, url, weight, stated]);
}

function isOwn({ pod }: Listing): boolean {
  return pod?.reach === "own";
}

/** Why a stage can call none of the instances that have the name of its service. */
function whyNone(
  role: Role,
  selector: ServiceSelection,
  named: readonly Listing[],
): string | undefined {
  const service = `${role} ${quote(selector.serviceName)}`;
  const inPod = ofType(named, roleTypes[role]).find(({ pod }) => pod);
  if (inPod && selector.serviceName !== "") {
    const sidecar = `sidecar ${quote(inPod.pod!.sidecarId)}`;
    return isCallable(inPod)
      ? `the ${service} of ${sidecar} ${lackOfPod(selector)}`
      : `the ${service} is behind ${sidecar}, which is too old to pass calls: update that sidecar`;
  }
  const other = named.find((each) => isSelected(selector, each))?.type;
  if (!other) return undefined;
  const type = ServiceType[other]?.toLowerCase();
  return `no ${service} is registered, only a ${type} of that name`;
}
