/** Collects bytes of a known length that arrive in parts. */
import { Buffer } from "node:buffer";
import { returnBytes, takeBytes } from "../../../../base/byte_pool.ts";

/** Initial buffer for a message that has barely arrived. */
const initialArrivingBytes = 4 * 1024;

/**
 * The buffer has at most this many times the size of the received bytes. So a peer cannot use
 * memory by announcing a length.
 */
const growth = 8;

/** Joins the parts in one buffer, which grows with them. */
export class ArrivingBytes {
  readonly #length: number;
  #bytes: Uint8Array;
  #at = 0;

  /** `length` is the full length, and `available` the number of bytes that have arrived. */
  constructor(length: number, available: number) {
    this.#length = length;
    this.#bytes = takeBytes(roomFor(available, length));
  }

  /**
   * Copies bytes of `chunk`, in the range from `from` to `to`, until the length is reached. Returns
   * the index after them.
   */
  take(chunk: Uint8Array, from: number, to: number): number {
    const end = Math.min(to, from + this.#length - this.#at);
    const size = end - from;
    if (this.#bytes.length < this.#length) this.#reserve(this.#at + size);
    this.#bytes.set(
      from === 0 && end === chunk.length ? chunk : chunk.subarray(from, end),
      this.#at,
    );
    this.#at += size;
    return end;
  }

  /** The size of the buffer. */
  get room(): number {
    return this.#bytes.length;
  }

  /** Frees the buffer of a message that will not be completed. */
  drop(): void {
    returnBytes(this.#bytes);
  }

  get isComplete(): boolean {
    return this.#at === this.#length;
  }

  /** The joined bytes, once they are complete. Nobody else uses this buffer. */
  get bytes(): Buffer {
    const { buffer, length } = this.#bytes;
    return Buffer.from(buffer, 0, length);
  }

  /** Grows to the full length as early as it may, when there is little to copy. */
  #reserve(size: number): void {
    const room = roomFor(size, this.#length);
    if (size <= this.#bytes.length && room < this.#length) return;
    const grown = takeBytes(room);
    grown.set(this.#bytes.subarray(0, this.#at));
    returnBytes(this.#bytes);
    this.#bytes = grown;
  }
}

function roomFor(size: number, length: number): number {
  return Math.min(length, size * growth + initialArrivingBytes);
}
