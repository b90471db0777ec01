// Pure: no I/O, no clock, no randomness.
/**
 * A WireReader for messages with many small fields. It reads a tag and a length in one step, and
 * checks text four bytes at a time. This makes reading a record cheap.
 */
import { decodeUtf8 } from "./utf8.ts";
import { WireError, WireReader } from "./wire.ts";

const highBits = 0x8080_8080 | 0;

/** Reads the fields of messages that lie in one buffer. */
export class FieldReader extends WireReader {
  /** End of the last delimited field; `pos` is its start. */
  valueEnd = 0;
  #view: DataView;

  constructor(buf: Uint8Array) {
    super(buf);
    this.#view = new DataView(buf.buffer, buf.byteOffset, buf.length);
  }

  /** Switches to another buffer. */
  reset(buf: Uint8Array): void {
    this.buf = buf;
    this.pos = 0;
    this.end = buf.length;
    this.#view = new DataView(buf.buffer, buf.byteOffset, buf.length);
  }

  /** The buffer, for reading in place. */
  get view(): DataView {
    return this.#view;
  }

  /** Reads a tag and, for a delimited field, its length. */
  field(): number {
    const { buf, end, pos } = this;
    const tag = buf[pos]!;
    // The common case in one step: a field number under 16 and a length under 2^14.
    if (pos + 2 < end && tag > 7 && tag < 128) {
      if ((tag & 7) !== 2) {
        this.pos = pos + 1;
        return tag;
      }
      let start = pos + 2;
      let length = buf[pos + 1]!;
      if (length > 127) length = length & 127 | buf[start++]! << 7;
      if (length < 0x4000 && length <= end - start) {
        this.pos = start;
        this.valueEnd = start + length;
        return tag;
      }
    }
    // Each row of CSV has `Record.cells`, with one letter.
    if (
      tag === 0xa2 && pos + 4 <= end && this.#view.getUint16(pos + 1) === 0x101
    ) {
      this.pos = pos + 3;
      this.valueEnd = pos + 4;
      return tag;
    }
    return this.#anyField();
  }

  #anyField(): number {
    const tag = this.tag();
    if ((tag & 7) === 2) this.valueEnd = this.delimited();
    return tag;
  }

  /** Passes over the value of a field just read by `field()`. */
  skipValue(tag: number): void {
    if ((tag & 7) === 2) this.pos = this.valueEnd;
    else if ((tag & 7) === 0) this.#skipVarint();
    else this.skip(tag & 7, tag >>> 3);
  }

  /**
   * Skips an unknown field. `known` is the largest known number, and `start` is the start of the
   * field.
   */
  skipUnknown(tag: number, known: number, start: number): void {
    if (tag >>> 3 <= known) throw new WireError("wrong_wire_type", start);
    this.skipValue(tag);
  }

  /** Skips a text, which must be UTF-8. */
  skipText(): void {
    const { pos, valueEnd } = this;
    if (
      !this.isAscii(pos, valueEnd) &&
      decodeUtf8(this.buf, pos, valueEnd) === undefined
    ) throw new WireError("invalid_utf8", pos);
    this.pos = valueEnd;
  }

  /** Moves to the next delimited field with `tag`. Returns false if there is none before `end`. */
  next(tag: number): boolean {
    while (this.pos < this.end) {
      const found = this.field();
      if (found === tag) return true;
      this.skipValue(found);
    }
    return false;
  }

  isAscii(start: number, end: number): boolean {
    const view = this.#view;
    let bits = 0;
    let i = start;
    for (; i + 4 <= end; i += 4) bits |= view.getInt32(i, true);
    // Checks the rest, together with some bytes that were checked before, if the text is long
    // enough.
    if (i < end && end - start >= 4) bits |= view.getInt32(end - 4, true);
    else for (; i < end; i++) bits |= view.getInt8(i);
    return (bits & highBits) === 0;
  }

  /** Whether the `length` bytes at two places are equal. */
  sameBytes(a: number, b: number, length: number): boolean {
    return bytesEqual(this.#view, a, b, length);
  }

  #skipVarint(): void {
    const end = shortVarintEnd(this.buf, this.pos, this.end);
    if (end > 0) this.pos = end;
    else this.varint();
  }
}

/** End of a varint; 0 if it is cut off by `end` or has more than 9 bytes. */
export function shortVarintEnd(
  buf: Uint8Array,
  start: number,
  end: number,
): number {
  const limit = Math.min(end, start + 9);
  for (let i = start; i < limit; i++) {
    if (buf[i]! < 128) return i + 1;
  }
  return 0;
}

/** Size of `value`, an unsigned 32-bit integer, as a varint. */
export function varintSize(value: number): number {
  if (value < 0x4000) return value < 0x80 ? 1 : 2;
  return (38 - Math.clz32(value)) / 7 | 0;
}

/** Whether the `length` bytes at two places of `view` are equal. */
export function bytesEqual(
  view: DataView,
  a: number,
  b: number,
  length: number,
): boolean {
  let i = 0;
  for (; i + 8 <= length; i += 8) {
    if (view.getBigInt64(a + i, true) !== view.getBigInt64(b + i, true)) {
      return false;
    }
  }
  if (i < length && length >= 8) {
    i = length - 8;
    return view.getBigInt64(a + i, true) === view.getBigInt64(b + i, true);
  }
  for (; i < length; i++) {
    if (view.getInt8(a + i) !== view.getInt8(b + i)) return false;
  }
  return true;
}
