/** Keeps the replicas of each name until they change. The lists are derived, so snapshots leave them out. */
import type { PodReplica } from "../../../../proto/messages/sidecar.ts";
import { changedServiceNames } from "./changed_services.ts";
import { podReplicas, type PodState } from "./pod_replicas.ts";
import type { StateEvent } from "./types.ts";

const none: readonly PodReplica[] = [];

export class PodLists {
  readonly #state: PodState;
  readonly #byName: Map<string, readonly PodReplica[]> = new Map();

  constructor(state: PodState) {
    this.#state = state;
  }

  /** As `podReplicas`. The result is the same array until a service of this name changes. */
  named(name: string): readonly PodReplica[] {
    const replicas = this.#byName.get(name) ?? podReplicas(this.#state, name);
    // A caller can ask for any name, and no event would remove it.
    if (replicas.length === 0) return none;
    this.#byName.set(name, replicas);
    return replicas;
  }

  follow(events: readonly StateEvent[]): void {
    if (this.#byName.size === 0) return;
    for (const name of events.flatMap(changedServiceNames)) {
      this.#byName.delete(name);
      this.#byName.delete("");
    }
  }
}
