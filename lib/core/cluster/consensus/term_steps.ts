/**
 * Decides how far a candidate raises the term. Older disks have forgotten the terms after their copy. If
 * they used such a term again, Raft would take different entries for the same. So an election that follows
 * the start of any node takes a random step. Other elections take a step of 1.
 */
import type { Random } from "../../../base/random.ts";

/** Largest random step of a term. Two histories draw the same step once in so many restores. */
const termStepMax = 100_000;

export class TermSteps {
  readonly #electionTicks: number;
  readonly #random: Random;
  /** Ticks with a leader since a peer last connected. */
  #ledTicks = 0;

  constructor(electionTicks: number, random: Random) {
    this.#electionTicks = electionTicks;
    this.#random = random;
  }

  /** Called when a peer connects, because it may have started from an older disk. */
  peerConnected(): void {
    this.#ledTicks = 0;
  }

  tick(hasLeader: boolean): void {
    if (hasLeader) this.#ledTicks++;
  }

  next(): number {
    // A node can believe in a leader that is gone for two election timeouts.
    if (this.#ledTicks > 2 * this.#electionTicks) return 1;
    return 1 + Math.floor(this.#random() * termStepMax);
  }
}
