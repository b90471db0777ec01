/** Lets batches that arrive together share their calls. Without it, an idle lane would send the first batch alone. */

interface Lane {
  pump(): void;
}

export class CallHold {
  readonly #released: () => void;
  /** The lanes that have got records during the hold. */
  #lanes: Set<Lane> | undefined;

  constructor(released: () => void) {
    this.#released = released;
  }

  /** New records start no call until the running code has returned. */
  begin(): void {
    if (this.#lanes) return;
    const lanes = this.#lanes = new Set<Lane>();
    queueMicrotask(() => {
      this.#lanes = undefined;
      for (const lane of lanes) lane.pump();
      this.#released();
    });
  }

  /** Lets a lane with new records make its call, now or at the end of the hold. */
  pump(lane: Lane): void {
    if (this.#lanes) this.#lanes.add(lane);
    else lane.pump();
  }
}
