/**
 * Notices that a producer begins its log at an offset that counts fresh events. The router warns at the log's first
 * push, but a log that ends below that offset pushes nothing.
 *
 * For example, fresh events have taken 1 to 50 of partition 0. A program that calls `positions.get(0)` is warned at
 * once, and a program that only calls `positions.get(1)` is not. A program that copies all positions does not show its
 * partition, so it is warned if it closes without a push.
 */
export class SkippedLog {
  readonly #warn: (partition: number) => Promise<void>;
  /** The partition of the fresh events, until the program asks for a single position. */
  #suspected: number | undefined;
  #warning: Promise<void> | undefined;

  /** `warn` is called at most once, and must not reject. */
  constructor(warn: (partition: number) => Promise<void>) {
    this.#warn = warn;
  }

  /** `fresh` is the partition whose position counts fresh events. */
  watch(positions: Map<number, bigint>, fresh: number | undefined): void {
    this.#suspected = fresh;
    if (fresh === undefined) return;
    const get = positions.get.bind(positions);
    // A subclass would not be equal to a plain map in the tests of users.
    Object.defineProperty(positions, "get", {
      value: (partition: number) => {
        this.#suspected = undefined;
        if (partition === fresh) this.#warning ??= this.#warn(fresh);
        return get(partition);
      },
    });
  }

  async close(hasPushed: boolean): Promise<void> {
    if (this.#suspected !== undefined && !hasPushed) {
      this.#warning ??= this.#warn(this.#suspected);
    }
    await this.#warning;
  }
}
