/**
 * Bytes that the partitions of a source share. The size of a fetch or of an event is known only
 * afterwards. So work starts while the budget has any room, and then adds its bytes.
 */
export class ByteBudget {
  readonly #bytesMax: number;
  readonly #waiting = new Set<() => void>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get hasRoom(): boolean {
    return this.#bytes < this.#bytesMax;
  }

  get isHalfFull(): boolean {
    return 2 * this.#bytes >= this.#bytesMax;
  }

  /** Runs `work` as soon as there is room, in the order of the calls. A function waits only once. */
  whenFree(work: () => void): void {
    if (this.hasRoom) work();
    else this.#waiting.add(work);
  }

  cancel(work: () => void): void {
    this.#waiting.delete(work);
  }

  add(bytes: number): void {
    this.#bytes += bytes;
  }

  free(bytes: number): void {
    this.#bytes -= bytes;
    for (const work of this.#waiting) {
      if (!this.hasRoom) return;
      this.#waiting.delete(work);
      work();
    }
  }
}
