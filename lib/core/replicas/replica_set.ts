/** The replicas among which one stage chooses. */
import type { Random } from "../../base/random.ts";
import { Balancer } from "../cluster/registry/balancer.ts";
import { LoadBalanceStrategy } from "../../../proto/messages/router.ts";
import type { InstanceRequest, Picked, ServedKind } from "../flow/ports.ts";
import type { ServiceSelection } from "../topology/types.ts";
import type { Replica } from "./replica.ts";

const strategies = {
  round_robin: LoadBalanceStrategy.RoundRobin,
  least_connections: LoadBalanceStrategy.LeastConnections,
  weighted_random: LoadBalanceStrategy.WeightedRandom,
  consistent_hash: LoadBalanceStrategy.ConsistentHash,
  // The request leaves out all replicas but the member.
  partition: LoadBalanceStrategy.RoundRobin,
} as const;

export class ReplicaSet {
  readonly #balancer: Balancer<Replica>;
  readonly #random: Random;
  #healthy: readonly Replica[] = [];
  #all: readonly Replica[] = [];
  #droppedRepeats = false;

  constructor({ loadBalance }: ServiceSelection, random: Random) {
    this.#balancer = new Balancer(strategies[loadBalance]);
    this.#random = random;
  }

  /** The replicas that get calls. */
  get healthy(): readonly Replica[] {
    return this.#healthy;
  }

  /** True if no healthy replica has room for another call. */
  get isFull(): boolean {
    return !this.#healthy.some(({ hasRoom }) => hasRoom);
  }

  /** A replica is often gone just when its write has got no answer, so the last word counts until another speaks. */
  get dropsRepeats(): boolean {
    const all = this.#all;
    return !all.some(({ exactlyOnce }) => exactlyOnce === false) &&
      (this.#droppedRepeats || all.some(({ exactlyOnce }) => exactlyOnce));
  }

  /** `all` has the unhealthy replicas too. A record waits for such a replica if no other one accepts its type. */
  set(healthy: readonly Replica[], all: readonly Replica[] = healthy): void {
    this.#droppedRepeats = this.dropsRepeats;
    this.#balancer.set(this.#healthy = healthy);
    this.#all = all;
  }

  /** The replicas must have the role of the request. */
  pick<Kind extends ServedKind>(request: InstanceRequest<Kind>): Picked<Kind> {
    const { keyHash, leaveOut, recordType, wake } = request;
    const fits = ({ accepts }: Replica): boolean =>
      recordType === undefined || (accepts?.(recordType) ?? true);
    const random = this.#random();
    const picked = this.#balancer.pick(random, keyHash, leaveOut, fits);
    if (picked?.prepare()) return picked as Picked<ServedKind> as Picked<Kind>;
    const full = picked
      ? [picked]
      : this.#healthy.filter((each) =>
        !each.hasRoom && fits(each) && !leaveOut(each.id)
      );
    for (const each of wake ? full : []) each.whenFree(wake!);
    if (full.length > 0) return "busy";
    return this.#all.length > 0 && !this.#all.some(fits)
      ? "unaccepted"
      : undefined;
  }
}
