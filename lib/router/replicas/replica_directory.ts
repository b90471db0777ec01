/**
 * The directory of routers and sidecars: it selects the instances for a stage, balances between them, and connects.
 * The selection is computed when services change, not for each batch. A sidecar prefers the instances in its own pod.
 *
 * Each router keeps lists of the replicas of each service. A command renews only the lists of the services that it
 * changes, so a rolling update of one service causes no work for the others. When a sidecar sends a heartbeat, the
 * router only checks whether the lists that this sidecar needs have changed. After a snapshot, the router rebuilds
 * all lists.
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
} from "../../core/cluster/state/listings.ts";
import type { ChannelPool } from "../../core/net/channel_pool.ts";
import type {
  InstanceRequest,
  Picked,
  RegisteredSource,
  Replicas,
  ServedKind,
  ServedStage,
} from "../../core/flow/ports.ts";
import { isByKey } from "../../core/flow/stages/lane_rules.ts";
import type { ServiceSelection } from "../../core/topology/types.ts";
import { CalledName } from "../../core/replicas/called_name.ts";
import {
  Replica,
  type ReplicaConnection,
} from "../../core/replicas/replica.ts";
import { ReplicaSet } from "../../core/replicas/replica_set.ts";
import type { Role } from "../../core/replicas/statement.ts";
import { CallsInFlight } from "../calls_in_flight.ts";
import { relatedNames } from "../../base/related.ts";
import type { Failure } from "../../core/flow/failure.ts";
import { throughSidecar } from "./passed_call.ts";
import { PodSets } from "./pod_sets.ts";
import { memoized } from "../../base/memoized.ts";
import { addCount } from "../../base/add_count.ts";

export interface ReplicaChannels
  extends Pick<ChannelPool, "call" | "incarnation" | "keepOnly"> {
  /** Only in a sidecar: a service of its pod that has registered too. */
  readonly nameInPod?: (name: string, url: string) => CalledName | undefined;
}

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

const roleTypes: Readonly<Record<Role, ServiceType>> = {
  transform: ServiceType.Transform,
  lookup: ServiceType.Lookup,
  sink: ServiceType.Sink,
};

const none: readonly Listing[] = [];

export class ReplicaDirectory {
  readonly calls: CallsInFlight = new CallsInFlight();
  readonly #channels: ReplicaChannels;
  readonly #random: Random;
  /** By version of a stage, as two versions may run one after the other. */
  readonly #selected: WeakMap<ServiceSelection, Selected> = new WeakMap();
  /** Stages that call one instance share it, and so its limits. */
  readonly #replicas: Map<string, { [role in Role]?: Replica }> = new Map();
  /** A change replaces the list of its name, and so outdates the selections from that list. */
  readonly #byName: Map<string, readonly Listing[]> = new Map();
  /** All lists in one, made when a stage needs it. */
  #all: readonly Listing[] | undefined;
  /** Number of instances that need the connection, by URL. A removed instance counts until its calls end. */
  readonly #users: Map<string, number> = new Map();
  /** Since when no call has reached an instance, by id. */
  readonly #unreachedMs: Map<string, number> = new Map();
  /** The instances whose keys have moved, although they are listed as healthy. */
  #givenUp: ReadonlySet<string> = new Set();

  constructor(channels: ReplicaChannels, random: Random) {
    this.#channels = channels;
    this.#random = random;
  }

  /** Replaces the instances of the services in `names`. Without `names`, it replaces all instances. */
  set(listings: readonly Listing[], names?: ReadonlySet<string>): void {
    const keys = new Set(listings.map(keyOf));
    const ids = new Set(listings.map(({ id }) => id));
    for (const listing of listings) this.#countUser(listing, 1);
    for (const name of names ?? this.#byName.keys()) {
      for (const before of this.#byName.get(name) ?? none) {
        this.#countUser(before, -1);
        if (!keys.has(keyOf(before))) this.#replicas.delete(keyOf(before));
        if (ids.has(before.id)) continue;
        this.#unreachedMs.delete(before.id);
        this.#finishCalls(before);
      }
      this.#byName.delete(name);
    }
    for (const [name, named] of Map.groupBy(listings, ({ name }) => name)) {
      this.#byName.set(name, named);
    }
    this.#all = undefined;
    this.#hangUp();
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
    this.set(this.#named(""));
    return true;
  }

  /** The instances with this name. An empty name matches all. */
  #named(name: string): readonly Listing[] {
    if (name !== "") return this.#byName.get(name) ?? none;
    return this.#all ??= [...this.#byName.keys()].sort()
      .flatMap((each) => this.#byName.get(each)!);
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
    this.#countUser(listing, 1);
    void this.calls.none(id, new AbortController().signal).then(() => {
      this.#countUser(listing, -1);
      this.#hangUp();
    });
  }

  /** Closes the connections that no instance needs. */
  #hangUp(): void {
    this.#channels.keepOnly(this.#users);
  }

  #countUser(listing: Listing, change: number): void {
    if (isCallable(listing)) addCount(this.#users, listing.url, change);
  }

  #find(stage: ServedStage): Selected {
    const { kind, selector } = stage;
    const known = this.#selected.get(selector);
    const named = this.#named(selector.serviceName);
    if (known?.from === named) return known;
    // A relay calls no service.
    const role = kind as Role;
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
    const absence = fitting.length === 0
      ? whyNone(role, selector, named)
      : undefined;
    const selected = { all, near, absence, healthy, from: named };
    this.#selected.set(selector, selected);
    return selected;
  }

  #replica(listing: Listing, role: Role): Replica {
    const { id, weight = 1, stated } = listing;
    const key = keyOf(listing);
    const byRole = this.#replicas.get(key) ?? {};
    this.#replicas.set(key, byRole);
    if (byRole[role]) return byRole[role];
    const { call, incarnation } = this.#connection(listing);
    return byRole[role] = new Replica({
      id,
      role,
      weight,
      registered: stated,
      incarnation,
      isListed: () => this.#replicas.has(key),
      call: async (method, request, limits) => {
        this.calls.start(id, limits.records);
        try {
          const answer = await call(method, request, limits);
          this.#unreachedMs.delete(id);
          return answer;
        } catch (error) {
          this.#noteFailure(listing, error);
          throw error;
        } finally {
          this.calls.end(id, limits.records);
        }
      },
    });
  }

  #noteFailure({ id, name }: Listing, error: unknown): void {
    if (!(error instanceof UnansweredError)) this.#unreachedMs.delete(id);
    else if (error.reason === "unsent" && !this.#unreachedMs.has(id)) {
      // Nothing would remove the note of an instance that has left.
      if (!this.#named(name).some((each) => each.id === id)) return;
      this.#unreachedMs.set(id, systemClock.monotonicMs());
    }
  }

  #connection({ url, name, pod }: Listing): ReplicaConnection {
    const registered = pod ? undefined : new CalledName(name);
    const callee = pod?.reach === "sidecar"
      ? { endpoint: url, secret: pod.token }
      : url;
    const direct: ReplicaConnection = {
      call: (method, request, limits) =>
        this.#channels.call(
          callee,
          method,
          request,
          limits,
          registered ?? this.#channels.nameInPod?.(name, url),
        ),
      incarnation: () => this.#channels.incarnation(url),
    };
    return pod?.reach === "sidecar"
      ? throughSidecar(direct.call, name, pod)
      : direct;
  }
}

/** An instance that is listed again with the same data keeps the count of its calls. */
const keyOf = memoized((
  { id, name, url, weight, stated, pod }: Listing,
): string => JSON.stringify([id, name, url, weight, stated, pod?.token]));

function isOwn({ pod }: Listing): boolean {
  return pod?.reach === "own";
}

/** Why a stage can call none of the instances that have the name of its service. */
function whyNone(
  role: Role,
  selector: ServiceSelection,
  named: readonly Listing[],
): Failure | undefined {
  const code = "UNAVAILABLE";
  const service = `${role} ${quote(selector.serviceName)}`;
  const inPod = ofType(named, roleTypes[role]).find(({ pod }) => pod);
  if (inPod && selector.serviceName !== "") {
    const related = [relatedNames("sidecar", [inPod.pod!.sidecarId])];
    const message = isCallable(inPod)
      ? `the ${service} of a sidecar ${lackOfPod(selector)}`
      : `the ${service} is behind a sidecar, which passes no calls: run "conveyor sidecar" of this version in that pod`;
    return { code, message, related };
  }
  const other = named.find((each) => isSelected(selector, each))?.type;
  if (!other) return undefined;
  const type = ServiceType[other]?.toLowerCase();
  const message = `no ${service} is registered, only a ${type} of that name`;
  return { code, message };
}
