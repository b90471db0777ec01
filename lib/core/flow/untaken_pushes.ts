// Pure: no I/O, no clock, no randomness.
/** Counts the pushed records that were rejected because no enabled pipeline takes their source. */

/** A node counts the rejected records of this many sources without a pipeline. The source with the oldest push goes first. */
export const untakenSourcesMax = 1_000;

export class UntakenPushes {
  /** By source id, the latest last. */
  readonly #counts: Map<string, { records: number }> = new Map();

  /** Each count keeps its object until a pipeline takes the source. */
  get bySource(): ReadonlyMap<string, { readonly records: number }> {
    return this.#counts;
  }

  add(sourceId: string, records: number): void {
    const count = this.#counts.get(sourceId) ?? { records: 0 };
    count.records += records;
    this.#counts.delete(sourceId);
    this.#counts.set(sourceId, count);
    if (this.#counts.size <= untakenSourcesMax) return;
    const [oldest] = this.#counts.keys();
    this.#counts.delete(oldest!);
  }

  forget(isTaken: (sourceId: string) => boolean): void {
    for (const sourceId of this.#counts.keys()) {
      if (isTaken(sourceId)) this.#counts.delete(sourceId);
    }
  }
}
