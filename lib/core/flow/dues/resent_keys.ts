// Pure: no I/O, no clock, no randomness.
/**
 * Keeps an old value from winning when records come again.
 *
 *   "Order 7 is open" is filtered, and "paid" reaches the table. Both wait for an archive.
 *   The filter is mended, so "open" goes to the table now. Its key is noted here.
 *   The table has "paid" already. It gets it again, because its key is noted.
 */
import { placeId, type StagePlace } from "../../topology/places.ts";

/** The keys that each sink has got in one read, or since one edit. */
export class ResentKeys {
  readonly #keys: Map<string, Set<string>> = new Map();

  add(sink: StagePlace, key: string): void {
    this.#keys.getOrInsertComputed(placeId(sink), () => new Set()).add(key);
  }

  has(sink: StagePlace, key: string | undefined): boolean {
    return key !== undefined && !!this.#keys.get(placeId(sink))?.has(key);
  }

  clear(): void {
    this.#keys.clear();
  }

  hasAny(sink: StagePlace): boolean {
    return this.#keys.has(placeId(sink));
  }
}
