// Pure: no I/O, no clock, no randomness.
/**
 * The planned calls for the batch of a lane. Retries come first, and the parts of a split call stay in its place. So
 * the order of the batch is kept, however often calls fail.
 */

/** Positions of the batch for one call. */
export interface PlannedCall {
  readonly positions: Uint32Array;
  /** True if consistent hashing sends all these records to the same instance. */
  readonly grouped: boolean;
}

export class CallQueue {
  /** In reverse order: the next call is the last element. */
  readonly #calls: PlannedCall[] = [];

  get isEmpty(): boolean {
    return this.#calls.length === 0;
  }

  /** The next call, or the call in flight. The queue must not be empty. */
  get next(): PlannedCall {
    return this.#calls[this.#calls.length - 1]!;
  }

  /** Plans a call before all others. */
  put(positions: Uint32Array, grouped = false): void {
    this.#calls.push({ positions, grouped });
  }

  /** Plans these positions before all others, in their order. Each that `isAlone` gets a call of its own. */
  putApart(
    positions: Uint32Array,
    isAlone: (position: number) => boolean,
  ): void {
    let end = positions.length;
    for (let n = end - 1; n >= 0; n--) {
      if (n > 0 && !isAlone(positions[n]!) && !isAlone(positions[n - 1]!)) {
        continue;
      }
      this.put(positions.subarray(n, end));
      end = n;
    }
  }

  /** Plans a call behind all others, for records that were added to the batch. */
  append(positions: Uint32Array): void {
    this.#calls.unshift({ positions, grouped: false });
  }

  /** Joins all calls. Does nothing if a call is for one instance. */
  join(): void {
    if (this.#calls.length < 2) return;
    if (this.#calls.some(({ grouped }) => grouped)) return;
    const all = this.#calls.splice(0).flatMap((
      { positions },
    ) => [...positions]);
    this.put(Uint32Array.from(all).sort());
  }

  /** Number of positions in all calls. */
  get count(): number {
    return this.#calls.reduce(
      (sum, { positions }) => sum + positions.length,
      0,
    );
  }

  /** True if `holds` returns true for a planned position. */
  some(holds: (position: number) => boolean): boolean {
    return this.#calls.some(({ positions }) => positions.some(holds));
  }

  /** Removes and returns the positions for which `holds` returns true. */
  takeOut(holds: (position: number) => boolean): readonly number[] {
    const taken: number[] = [];
    const calls = this.#calls.splice(0);
    for (const { positions, grouped } of calls) {
      const left = positions.filter((position) => !holds(position));
      if (left.length > 0) this.#calls.push({ positions: left, grouped });
      taken.push(...positions.filter(holds));
    }
    return taken;
  }

  /** Like `takeOut`, but only for the next call. In an outage, a walk through all calls after each one is too slow. */
  dropFromNext(holds: (position: number) => boolean): void {
    const { positions, grouped } = this.take();
    const left = positions.filter((position) => !holds(position));
    if (left.length > 0) this.put(left, grouped);
  }

  /** Removes and returns the next call. */
  take(): PlannedCall {
    return this.#calls.pop()!;
  }

  /** Splits the next call into two halves. */
  halve(): void {
    this.splitAt(Math.ceil(this.next.positions.length / 2));
  }

  /** Splits the next call after its first `size` positions. */
  splitAt(size: number): void {
    const { positions, grouped } = this.take();
    this.put(positions.subarray(size), grouped);
    this.put(positions.subarray(0, size), grouped);
  }

  /** Replaces the next call by one call for each group, and one for the positions that are grouped `later`. */
  group(
    groups: readonly (readonly number[])[],
    later?: readonly number[],
  ): void {
    this.take();
    if (later) this.put(Uint32Array.from(later));
    for (let n = groups.length - 1; n >= 0; n--) {
      this.put(Uint32Array.from(groups[n]!), true);
    }
  }
}
