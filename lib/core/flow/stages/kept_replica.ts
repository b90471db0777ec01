/** Remembers the replica that has passed a stage's latest call, because that replica has the state of the service. */
import type { StageScheduler } from "../scheduling/scheduler.ts";
import type { StageScope } from "./stage_scope.ts";

/** By the counters of each stage, which all of its versions share. */
const ofStages: WeakMap<object, KeptReplica> = new WeakMap();

export class KeptReplica {
  #id: string | undefined;

  static of({ counters }: StageScope): KeptReplica {
    const kept = ofStages.get(counters) ?? new KeptReplica();
    ofStages.set(counters, kept);
    return kept;
  }

  /** Undefined if the stage may choose another replica. */
  idIn(scheduler: StageScheduler): string | undefined {
    return this.#id && scheduler.isHung(this.#id) ? undefined : this.#id;
  }

  passed(id: string): void {
    this.#id = id;
  }

  leave(): void {
    this.#id = undefined;
  }
}
