/** A KvMachine that reports everything it does to the invariants. */
import type {
  Applied,
  StateMachine,
} from "../../lib/core/cluster/consensus/state_machine.ts";
import type {
  AppliedAt,
  Restoration,
} from "../../lib/core/cluster/state/types.ts";
import { type KvChange, KvMachine } from "../fixtures/consensus/kv_machine.ts";
import type { Invariants } from "./invariants.ts";

/** Turns every byte into one character. */
const latin1 = new TextDecoder("latin1");

export class WatchedMachine implements StateMachine<KvChange> {
  readonly #node: number;
  readonly #invariants: Invariants;
  readonly #machine = new KvMachine();

  constructor(node: number, invariants: Invariants) {
    this.#node = node;
    this.#invariants = invariants;
  }

  get digest(): number {
    return this.#machine.digest;
  }

  get(key: string): string | null {
    return this.#machine.get(key);
  }

  apply(command: Uint8Array, at: AppliedAt): Applied<KvChange> {
    const applied = this.#machine.apply(command, at);
    const { digest } = this.#machine;
    this.#invariants.applied(
      this.#node,
      at.index,
      digest,
      latin1.decode(command),
    );
    return applied;
  }

  snapshot(): Iterable<Uint8Array> {
    return this.#machine.snapshot();
  }

  restoring(): Restoration {
    const restoration = this.#machine.restoring();
    return {
      push: (chunk) => restoration.push(chunk),
      finish: () => {
        restoration.finish();
        this.#invariants.restored(this.#node, this.#machine.digest);
      },
    };
  }
}
