/** Notices a change that can move any assignment to another router. */
import { isAlone, type Lease } from "../cluster/consensus/node_lease.ts";
import type { ReplicatedState } from "../cluster/consensus/replicated_state.ts";

export class OwnerChanges {
  readonly #replicated: ReplicatedState;
  #seen: readonly unknown[] = [];

  constructor(replicated: ReplicatedState) {
    this.#replicated = replicated;
  }

  /** Compares with the last call. `lease` is the present one of this router. */
  hasChanged(lease: Lease | undefined): boolean {
    const replicated = this.#replicated;
    const before = this.#seen;
    // The state replaces its list of nodes at each change.
    this.#seen = [lease, isAlone(replicated), replicated.state.nodes.list()];
    return this.#seen.some((fact, at) => fact !== before[at]);
  }
}
