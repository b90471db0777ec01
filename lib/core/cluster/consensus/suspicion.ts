/**
 * Finds a new leader before the election timeout. If the connection to the leader breaks, its
 * process has most likely died. The node then forgets the leader, so that it can vote, and starts
 * an election a little later unless it hears from the leader. The election begins with a pre-vote.
 * So if only this node lost its connection, the others refuse, and nothing changes.
 */
import type { Random } from "../../../base/random.ts";
import type { Status } from "../raft/types.ts";

/** The action for this tick. */
export type SuspicionStep = "nothing" | "forget" | "campaign";

/** Suspects the leader of one node. */
export class Suspicion {
  readonly #ticksMax: number;
  readonly #random: Random;
  #raised = false;
  /** Ticks until this node starts an election. 0 if the leader is not suspected. */
  #left = 0;

  /** The node waits for a random time of up to a fifth of the election timeout. */
  constructor(electionTicks: number, random: Random) {
    this.#ticksMax = Math.max(2, Math.floor(electionTicks / 5));
    this.#random = random;
  }

  /** Called when the connection to the leader broke. */
  raise(): void {
    this.#raised = true;
  }

  tick({ lead, role }: Pick<Status, "lead" | "role">): SuspicionStep {
    if (role !== "follower") {
      this.#raised = false;
      this.#left = 0;
      return "nothing";
    }
    if (this.#raised) {
      this.#raised = false;
      if (lead === 0) return "nothing";
      this.#left = 2 + Math.floor(this.#random() * this.#ticksMax);
      return "forget";
    }
    if (this.#left === 0) return "nothing";
    // The node heard from a leader, so only the connection had failed.
    if (lead !== 0) this.#left = 0;
    else if (--this.#left === 0) return "campaign";
    return "nothing";
  }
}
