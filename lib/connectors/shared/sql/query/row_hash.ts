// Pure: no I/O, no clock, no randomness.
/**
 * A hash of 64 bits for each row of a query. Cursors and sinks store it, so it never changes. The runtime's
 * hashes cost more for each call than a whole row may cost.
 */
import type { ByteWriter } from "../../../../core/records/byte_writer.ts";

export class RowHash {
  low = 0;
  high = 0;

  /** Hashes the bytes that `writer` has from `start` on. */
  take({ view, length: end }: ByteWriter, start: number): this {
    let low = end - start | 0, high = 0x2545f491;
    const wordsEnd = end - (end - start & 3) | 0,
      last = tail(view, wordsEnd, end);
    for (let at = start | 0; at < end; at = at + 4 | 0) {
      const word = (at < wordsEnd ? view.getInt32(at, true) : last) | 0;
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
    out.reserve(16);
    const { view, length } = out, { low, high } = this;
    view.setInt32(length, hexDigits(high >>> 16));
    view.setInt32(length + 4, hexDigits(high & 0xffff));
    view.setInt32(length + 8, hexDigits(low >>> 16));
    view.setInt32(length + 12, hexDigits(low & 0xffff));
    out.length = length + 16;
  }
}

/** The four hexadecimal digits of 16 bits, each in a byte. */
function hexDigits(bits: number): number {
  const pairs = (bits | bits << 8) & 0x00ff00ff;
  const values = (pairs | pairs << 4) & 0x0f0f0f0f;
  const letters = values + 0x06060606 >> 4 & 0x01010101;
  return values + 0x30303030 + letters * ("a".charCodeAt(0) - 0x3a) | 0;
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
