/**
 * Merges several streams of batches. Each stream continues only after its batch was read, so
 * nothing piles up here. The merged stream ends when all have ended. If one fails, the others
 * continue.
 */

interface Offer {
  readonly batch: Uint8Array;
  readonly taken: () => void;
}

export class MergedBatches implements AsyncIterable<Uint8Array> {
  readonly #offers: Offer[] = [];
  #streams = 0;
  #closed = false;
  #wake: () => void = () => {};

  /** Adds a stream. Resolves when it has ended, and rejects if it failed. */
  async add(batches: AsyncIterable<Uint8Array>): Promise<void> {
    this.#streams++;
    try {
      for await (const batch of batches) {
        if (this.#closed) return;
        await new Promise<void>((taken) => {
          this.#offers.push({ batch, taken });
          this.#wake();
        });
      }
    } finally {
      this.#streams--;
      this.#wake();
    }
  }

  /** Stops all streams. */
  close(): void {
    this.#closed = true;
    for (const { taken } of this.#offers.splice(0)) taken();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, void> {
    for (;;) {
      const offer = this.#offers.shift();
      if (offer !== undefined) {
        try {
          yield offer.batch;
        } finally {
          offer.taken();
        }
      } else if (this.#streams === 0) return;
      else await new Promise<void>((resolve) => this.#wake = resolve);
    }
  }
}
