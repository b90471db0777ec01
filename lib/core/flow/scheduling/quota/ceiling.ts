// Pure: no I/O, no clock, no randomness.
/** A bound that a failure has set. It is raised again after enough calls have passed at the bound. */
export class Ceiling {
  value = Infinity;
  #passesLeft = 0;

  lower(value: number, passes: number): void {
    this.value = Math.max(1, Math.min(this.value, value));
    this.#passesLeft = passes;
  }

  /** Lets the next call at the bound raise it. */
  hurry(): void {
    this.#passesLeft = 0;
  }

  /** Notes a call that has used this much. From the last awaited call on, each one raises the bound to `raised`. */
  passed(used: number, raised: number): void {
    if (used >= this.value && --this.#passesLeft <= 0) this.value = raised;
  }
}
