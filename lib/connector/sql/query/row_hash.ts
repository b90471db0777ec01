// Pure: no I/O, no clock, no randomness.
/**
 * A hash of 64 bits for each row of a query. Cursors and sinks store it, so it never changes. The runtime's
 * hashes cost more for each call than a whole row may cost.
 */
import type { ByteWriter } from "../../../data/byte_writer.ts";

const hexDigits = new TextEncoder().encode("0123456789abcdef");

export class RowHash {
  low = 0;
  high = 0;

  /** Hashes the bytes that `writer` has from `start` on. */
  take({ view, length: end }: ByteWriter, start: number): this {
    let low = end - start | 0, high = 0x2545f491, at = start;
    for (; at < end; at += 4) {
      const word = at + 4 <= end
        ? view.getInt32(at, true)
        : tail(view, at, end);
      low = Math.imul(low ^ word, 0x9e3779b1);
      low ^= low >>> 15;
      high = Math.imul(high + word | 0, 0x85ebca77);
      high = (high << 13 | high >>> 19) + low | 0;
    }
    this.low = low;
    this.high = high;
    return this.mix(0);
  }

  /** Makes another hash for each `number`. Each bit of the result depends on both halves. */
  mix(number: number): this {
    const high = scrambled(this.high ^ scrambled(this.low + number | 0));
    this.low = scrambled(this.low ^ high);
    this.high = high;
    return this;
  }

  /** Appends 16 hexadecimal digits. */
  write(out: ByteWriter): void {
    const bytes = out.reserve(16), { low, high } = this;
    for (let at = out.length, shift = 28; shift >= 0; at++, shift -= 4) {
      bytes[at] = hexDigits[high >>> shift & 15]!;
      bytes[at + 8] = hexDigits[low >>> shift & 15]!;
    }
    out.length += 16;
  }
}

function tail(view: DataView, start: number, end: number): number {
  let word = 0;
  for (let at = start; at < end; at++) word = word << 8 | view.getUint8(at);
  return word;
}

function scrambled(value: number): number {
  const first = Math.imul(value ^ value >>> 16, 0x7feb352d);
  const second = Math.imul(first ^ first >>> 15, 0x846ca68b);
  return second ^ second >>> 16;
}
