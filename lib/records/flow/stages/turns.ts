// Pure: no I/O, no clock, no randomness.
/** Lets lanes that take records from one queue forward their outputs in the order of that queue. */

export interface TakingLane {
  /** Forwards the finished records before this position of its batch. Returns true if all of them are finished. */
  forwardBefore(end: number): boolean;
  pump(): void;
}

export class Turns {
  readonly #open: { readonly lane: TakingLane; readonly end: number }[] = [];
  #isPassing = false;

  /** The lane has taken the next records. They end at this position of its batch. */
  add(lane: TakingLane, end: number): void {
    this.#open.push({ lane, end });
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
