/**
 * Recognises records that were written to a partition twice, by their idempotency keys. Message ids
 * cannot do that, because a source that sends records again forms other batches.
 */
import { bufferRepeatKeyBytesMax, bufferRepeatMs } from "./limits.ts";

/** Keeps two generations of keys, each with the checksum of its payload, and drops the older one whole. */
export class RecentKeys {
  readonly #keysMax: number;
  #older = new Map<string, number>();
  #newer = new Map<string, number>();
  #newerSinceMs = 0;

  constructor(keysMax: number) {
    this.#keysMax = keysMax;
  }

  /** Remembers a record that the stream stored at `atMs`. Returns true if it is a repeat. */
  isRepeat(
    idempotencyKey: Uint8Array,
    checksum: number,
    atMs: number,
  ): boolean {
    if (idempotencyKey.length > bufferRepeatKeyBytesMax) return false;
    const ageMs = atMs - this.#newerSinceMs;
    if (ageMs > bufferRepeatMs || this.#newer.size >= this.#keysMax) {
      this.#older = ageMs > 2 * bufferRepeatMs ? new Map() : this.#newer;
      this.#newer = new Map();
      this.#newerSinceMs = atMs;
    }
    const key = idempotencyKey.toBase64();
    // After a reset of its offsets, a source can use a number again for another record.
    if ((this.#newer.get(key) ?? this.#older.get(key)) === checksum) {
      return true;
    }
    this.#newer.set(key, checksum);
    return false;
  }
}
