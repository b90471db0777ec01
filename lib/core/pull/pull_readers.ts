// Pure: no I/O, no clock, no randomness.
/**
 * Tracks the consumers of a pulled stage. A consumer may store only the highest sequence number that it has seen, and
 * drop lower ones as duplicates. So it must not get another consumer's record under a lower number. A consumer that
 * reconnects under the same name gets its records under the same numbers.
 */

/**
 * Consumers that a pulled stage remembers. Above this, the one with the oldest contact is removed.
 */
export const pullReadersMax = 10_000;

interface Reader {
  /** Numbers of the consumer's closed streams. */
  readonly free: number[];
  streams: number;
  /** The highest sequence number that was sent to the consumer. */
  highest: number;
}

/** The consumers of one stage. Each stream has a number from 1, which is never used for another consumer. */
export class PullReaders {
  /** By name, in the order of their last connection. */
  readonly #readers: Map<string, Reader> = new Map();
  readonly #byNumber: (Reader | undefined)[] = [undefined];

  /** Adds a stream of a consumer and returns its number. */
  enter(name: string): number {
    const reader = this.#readers.get(name) ??
      { free: [], streams: 0, highest: -1 };
    this.#readers.delete(name);
    this.#readers.set(name, reader);
    reader.streams++;
    if (this.#readers.size > pullReadersMax) this.#forgetOne();
    return reader.free.pop() ?? this.#byNumber.push(reader) - 1;
  }

  /** Removes a stream. */
  leave(consumer: number): void {
    const reader = this.#byNumber[consumer]!;
    reader.streams--;
    reader.free.push(consumer);
  }

  /** Notes the highest number that was sent on a stream. */
  sent(consumer: number, highest: number): void {
    const reader = this.#byNumber[consumer]!;
    reader.highest = Math.max(reader.highest, highest);
  }

  /** True if the consumer has seen higher numbers than this one, and only `holder` has had the record. */
  hasPassed(consumer: number, number: number, holder: number): boolean {
    const reader = this.#byNumber[consumer]!;
    return number < reader.highest && this.#byNumber[holder] !== reader;
  }

  /** Removes the consumer that has been away for the longest time. If it returns, it counts as new. */
  #forgetOne(): void {
    for (const [name, { free, streams }] of this.#readers) {
      if (streams > 0) continue;
      this.#readers.delete(name);
      for (const number of free) this.#byNumber[number] = undefined;
      return;
    }
  }
}
