/**
 * Collects the writes of one commit, and counts them as Deno KV does. As Deno KV refuses a commit
 * that is too large, callers first ask whether a write still fits.
 */
import {
  kvCommitBytesMax,
  kvCommitMutationsMax,
  kvKeyBytes,
} from "../limits.ts";

/** A write. Without a value it deletes the key. */
export interface KvWrite {
  readonly key: Deno.KvKey;
  readonly value: Uint8Array | undefined;
}

export class KvBatch {
  readonly #writes: KvWrite[] = [];
  readonly #keyBytes: number;
  readonly #writesMax: number;
  #bytes = 0;

  constructor(keyBytes = kvKeyBytes, writesMax = kvCommitMutationsMax) {
    this.#keyBytes = keyBytes;
    this.#writesMax = writesMax;
  }

  get writes(): readonly KvWrite[] {
    return this.#writes;
  }

  get empty(): boolean {
    return this.#writes.length === 0;
  }

  /**
   * Whether `writes` more, with `bytes` of values in all, leave room for the write of the state.
   */
  fits(writes: number, bytes: number): boolean {
    return this.#writes.length + writes < this.#writesMax &&
      this.#bytes + bytes + (writes + 1) * this.#keyBytes < kvCommitBytesMax;
  }

  set(key: Deno.KvKey, value: Uint8Array): void {
    this.#writes.push({ key, value });
    this.#bytes += this.#keyBytes + value.length;
  }

  delete(key: Deno.KvKey): void {
    this.#writes.push({ key, value: undefined });
    this.#bytes += this.#keyBytes;
  }
}
