/**
 * Copies entries of a caller, because the caller can reuse its buffers (a network frame, a request)
 * after the call. Small entries share a chunk, so that many entries need one allocation. Entries
 * that share a chunk are neighbours in the log, so they are released at about the same time.
 */
import type { Entry } from "./types.ts";

/** Size of the chunks that small entries share. */
const chunkBytes = 64 * 1024;
/** Larger entries get a buffer of their own, so that chunks do not end half empty. */
const sharedBytesMax = 8 * 1024;

/** Copies entries. Each node has its own copier. */
export class EntryCopier {
  #chunk = new ArrayBuffer(0);
  #used = 0;

  /** Copies the entries from position `start` on. */
  copy(entries: readonly Entry[], start = 0): Entry[] {
    const copies: Entry[] = [];
    for (let at = start; at < entries.length; at++) {
      const { term, index, type, data } = entries[at]!;
      copies.push({ term, index, type, data: this.#own(data) });
    }
    return copies;
  }

  /** Copies the entries, with `term` and with indexes from `index` on. */
  number(entries: readonly Entry[], term: number, index: number): Entry[] {
    const copies: Entry[] = [];
    for (let at = 0; at < entries.length; at++) {
      const { type, data } = entries[at]!;
      copies.push({ term, index: index + at, type, data: this.#own(data) });
    }
    return copies;
  }

  #own(data: Uint8Array): Uint8Array {
    const bytes = data.length;
    if (bytes > sharedBytesMax) return data.slice();
    if (this.#used + bytes > this.#chunk.byteLength) {
      this.#chunk = new ArrayBuffer(chunkBytes);
      this.#used = 0;
    }
    const copy = new Uint8Array(this.#chunk, this.#used, bytes);
    copy.set(data);
    this.#used += bytes;
    return copy;
  }
}
