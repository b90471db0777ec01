// Pure: no I/O, no clock, no randomness.
/** Names lists of objects, so that records with the same history need only one decision. */
export class Numbering {
  readonly #numbers: Map<unknown, number> = new Map();

  /** Equal only for the same things in the same lists. */
  nameOf(...lists: readonly (readonly unknown[])[]): string {
    const numbers = this.#numbers;
    return lists
      .map((list) => list.map((it) => numbers.getOrInsert(it, numbers.size)))
      .join(";");
  }
}
