// Pure: no I/O, no clock, no randomness.
/** The replicas at which no record of a stage has passed since a failure. Operators see them, and they decide nothing. */
import type { Failure } from "../failure.ts";
import type { ServiceInstance } from "../ports.ts";

export interface ReplicaFailure {
  readonly replica: Pick<ServiceInstance, "id" | "isListed">;
  readonly failure: Failure;
  /** The failed calls and the refused records. */
  readonly errors: number;
  /** True if the replica was unavailable or gave no answer. Any other failure can be that of one record. */
  readonly isAway: boolean;
  /** The time of the latest failure, by the monotonic clock. */
  readonly atMs: number;
}

export class FailingReplicas {
  /** By id. Undefined until the first failure. */
  #failures: Map<string, ReplicaFailure> | undefined;

  get all(): readonly ReplicaFailure[] {
    this.#forgetUnlisted();
    return [...this.#failures?.values() ?? []];
  }

  failed(latest: ReplicaFailure): void {
    const { id } = latest.replica;
    this.#failures ??= new Map();
    const before = this.#failures.get(id);
    if (before === undefined) this.#forgetUnlisted();
    const errors = latest.errors + (before?.errors ?? 0);
    this.#failures.set(id, { ...latest, errors });
  }

  passed({ id }: ReplicaFailure["replica"]): void {
    this.#failures?.delete(id);
  }

  #forgetUnlisted(): void {
    for (const [id, { replica }] of this.#failures ?? []) {
      if (replica.isListed?.() === false) this.#failures!.delete(id);
    }
  }
}
