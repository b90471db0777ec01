// Pure: no I/O, no clock, no randomness.
/** Lets lanes that take records from one queue forward their outputs in the order of that queue. */

export interface TakingLane {
  /** Forwards the finished records before this position of its batch. Returns true if all of them are finished. */
  forwardBefore(end: number): boolean;
  /** If its batch was taken ahead, puts it back into the queue and returns true. */
  giveBack(): boolean;
  pump(): void;
}

export class Turns {
  readonly #open: { readonly lane: TakingLane; readonly end: number }[] = [];
  #isPassing = false;
  /** The size of the batches in this round, and how many are left. */
  #share = 0;
  #left = 0;

  /** The number of parts that were taken and are not forwarded. */
  get count(): number {
    return this.#open.length;
  }

  /** How many of the queued records the next lane takes. A lane waits for the earlier ones, so a round has equal batches. */
  shareOf(queued: number, lanes: number): number {
    const even = Math.ceil(queued / lanes);
    if (this.#left <= 0 || this.#open.length === 0) {
      this.#share = even;
      this.#left = lanes;
    }
    return Math.min(queued, Math.max(even, this.#share));
  }

  /** The lane has taken the next records. They end at this position of its batch. */
  add(lane: TakingLane, end: number): void {
    this.#open.push({ lane, end });
    this.#left--;
  }

  /** Returns the batches that were taken ahead to their queue, in their order. */
  recall(): void {
    while (this.#open.at(-1)?.lane.giveBack()) this.#open.pop();
  }

  /** Forwards all that no earlier record holds back. */
  pass(): void {
    // A lane can finish its next batch at once, from its cache.
    if (this.#isPassing) return;
    this.#isPassing = true;
    for (let first; (first = this.#open[0]);) {
      if (!first.lane.forwardBefore(first.end)) break;
      this.#open.shift();
      first.lane.pump();
    }
    this.#isPassing = false;
  }
}
