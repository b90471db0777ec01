// Pure: no I/O, no clock, no randomness.
/**
 * The sources whose batches wait because their pipelines are changing. The pipelines of a source share its acks. So a
 * record that entered half of them would be acked, and the other half would never get it.
 */

export class SourceHolds {
  /** The number of holds by source id. The holds of all sources have no id. */
  readonly #counts: Map<string | undefined, number> = new Map();

  get holdsAll(): boolean {
    return this.#counts.has(undefined);
  }

  /** True if one of the first `count` sources is held. */
  holdsAny(sourceIds: readonly string[], count: number): boolean {
    if (this.#counts.size === 0) return false;
    return this.holdsAll ||
      sourceIds.slice(0, count).some((id) => this.#counts.has(id));
  }

  add(sourceId: string | undefined): void {
    this.#counts.set(sourceId, (this.#counts.get(sourceId) ?? 0) + 1);
  }

  remove(sourceId: string | undefined): void {
    const left = this.#counts.get(sourceId)! - 1;
    if (left > 0) this.#counts.set(sourceId, left);
    else this.#counts.delete(sourceId);
  }
}
