/** Keeps the requests of a stream until they are answered, so that the next stream can send them again. */
export class Resent<T> {
  /** The requests that were taken from the input and not removed by the caller, in order. */
  readonly kept: Set<T> = new Set();
  readonly #input: AsyncIterator<T>;
  #next: Promise<IteratorResult<T>> | undefined;
  #streams = 0;
  #hasEnded = false;

  constructor(input: AsyncIterable<T>) {
    this.#input = input[Symbol.asyncIterator]();
  }

  /** True if the input has ended, and nothing is kept. */
  get isDone(): boolean {
    return this.#hasEnded && this.kept.size === 0;
  }

  /** The requests of a new stream: the kept ones, then the rest of the input. Earlier streams get no more. */
  async *requests(): AsyncGenerator<T, void, void> {
    const stream = ++this.#streams;
    yield* [...this.kept];
    while (!this.#hasEnded && stream === this.#streams) {
      const { done, value } = await (this.#next ??= this.#input.next());
      if (stream !== this.#streams) return;
      this.#next = undefined;
      this.#hasEnded = done === true;
      if (done) return;
      this.kept.add(value);
      yield value;
    }
  }

  /** Does not wait, as an input that waits for its next item returns only after it. */
  close(): void {
    this.#streams++;
    this.#input.return?.().catch(() => {});
  }
}
