/** Selects the instance of a service that gets the next request. No instance gets a request for which it has no room. */
import { LoadBalanceStrategy } from "../../../../proto/messages/router.ts";
import { Ring } from "./ring.ts";

/** An instance that takes requests. */
export interface Instance {
  readonly id: string;
  /** Share of the load relative to other instances. 0 counts as 1. */
  readonly weight: number;
  /** Calls in flight, from all stages. */
  readonly calls: number;
  /** False while the instance has its maximum of calls. */
  readonly hasRoom: boolean;
}

/** Selects among the instances of one service. */
export class Balancer<I extends Instance> {
  readonly #strategy: LoadBalanceStrategy;
  /** In order of their id. */
  #instances: readonly I[] = [];
  #ring: Ring<I> | undefined;
  #turn = 0;

  constructor(strategy: LoadBalanceStrategy) {
    this.#strategy = strategy;
  }

  set(instances: readonly I[]): void {
    this.#instances = instances.toSorted((a, b) => a.id < b.id ? -1 : 1);
    this.#ring = this.#strategy === LoadBalanceStrategy.ConsistentHash
      ? new Ring(this.#instances)
      : undefined;
  }

  /**
   * Selects an instance that has room. `random` is a number in [0, 1), and `hash` is the hash of the record's key.
   * `fits` is false if an instance never takes this request. `leaveOut` is true while an instance fails.
   */
  pick(
    random: number,
    hash: number,
    leaveOut: (id: string) => boolean = () => false,
    fits: (instance: I) => boolean = () => true,
  ): I | undefined {
    const usable = (each: I): boolean =>
      each.hasRoom && fits(each) && !leaveOut(each.id);
    switch (this.#strategy) {
      case LoadBalanceStrategy.ConsistentHash: {
        // Another instance would break the order of the key, so the request waits.
        const owner = this.#ring?.at(hash, fits);
        return owner && usable(owner) ? owner : undefined;
      }
      case LoadBalanceStrategy.WeightedRandom:
        return byWeight(this.#instances.filter(usable), random);
      case LoadBalanceStrategy.LeastConnections:
        return this.#nextBy(({ calls }) => calls, usable);
      default:
        return this.#nextBy(() => 0, usable);
    }
  }

  /** The usable instance with the lowest cost. Instances with equal cost take turns. */
  #nextBy(
    cost: (instance: I) => number,
    usable: (instance: I) => boolean,
  ): I | undefined {
    const { length } = this.#instances;
    let best = -1;
    let bestCost = Infinity;
    for (let i = 0; i < length && bestCost > 0; i++) {
      const at = (this.#turn + i) % length;
      const instance = this.#instances[at]!;
      if (cost(instance) >= bestCost || !usable(instance)) continue;
      best = at;
      bestCost = cost(instance);
    }
    if (best < 0) return undefined;
    this.#turn = (best + 1) % length;
    return this.#instances[best];
  }
}

function byWeight<I extends Instance>(
  free: readonly I[],
  random: number,
): I | undefined {
  let rest = random * free.reduce((sum, each) => sum + weightOf(each), 0);
  return free.find((each) => (rest -= weightOf(each)) < 0) ?? free.at(-1);
}

function weightOf({ weight }: Instance): number {
  return Math.max(weight, 1);
}
