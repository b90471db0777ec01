/**
 * Appends bytes, texts and numbers to a growing buffer. Code that runs for each record writes here,
 * because a string or an array for each value costs more than the value's bytes.
 */

const encoder = new TextEncoder();
/** Up to these lengths, a loop is faster than a call of the runtime. */
const loopBytesMax = 400;
const loopCharsMax = 48;
/** A longer text is encoded separately, to avoid reserving three bytes for each character. */
const inPlaceCharsMax = 65_536;
/** The two digits of each number below 100, with the first in the low byte. */
const digitPairs = Uint16Array.from(
  { length: 100 },
  (_, n) => 0x3030 | n / 10 | n % 10 << 8,
);

export class ByteWriter {
  /** The whole buffer, in two forms. Both are replaced when it grows. */
  bytes: Uint8Array;
  view: DataView;
  /** The number of written bytes. A lower value takes bytes back. */
  length = 0;
  /** The length of `bytes`. V8 would check for each value whether the buffer has moved to another thread. */
  #capacity: number;

  constructor(bytes: Uint8Array = new Uint8Array(256)) {
    this.bytes = bytes;
    this.view = viewOf(bytes);
    this.#capacity = bytes.length;
  }

  /** The written bytes. They are not copied. */
  get written(): Uint8Array {
    return this.bytes.subarray(0, this.length);
  }

  /** Frees the memory at once, and takes a new, small buffer. Earlier views become empty. It must own the buffer. */
  free(): void {
    (this.bytes.buffer as ArrayBuffer).transfer(0);
    this.#use(new Uint8Array(256));
    this.length = 0;
  }

  /** Makes room for `size` more bytes, for code that writes to the buffer itself. */
  reserve(size: number): Uint8Array {
    if (this.length + size > this.#capacity) this.#grow(size);
    return this.bytes;
  }

  byte(value: number): this {
    this.reserve(1)[this.length++] = value;
    return this;
  }

  raw(value: Uint8Array): this {
    this.reserve(value.length).set(value, this.length);
    this.length += value.length;
    return this;
  }

  /** Copies a part of another buffer. */
  range(source: DataView, start: number, end: number): this {
    this.reserve(end - start);
    this.length = copyRange(this.view, this.length, source, start, end);
    return this;
  }

  /** A text as UTF-8. Unpaired surrogates become U+FFFD. */
  text(value: string): this {
    const size = value.length;
    if (size > inPlaceCharsMax) return this.raw(encoder.encode(value));
    const bytes = this.reserve(3 * size);
    const to = this.length;
    let bits = size > loopCharsMax ? 128 : 0;
    for (let i = 0; bits < 128 && i < size; i++) {
      bits |= bytes[to + i] = value.charCodeAt(i);
    }
    this.length += bits < 128
      ? size
      : encoder.encodeInto(value, bytes.subarray(to)).written;
    return this;
  }

  /** The decimal digits of an integer from 0 to 2^53 - 1. */
  decimal(value: number): this {
    if (value >= 1e9) {
      const high = Math.floor(value / 1e9);
      return this.decimal(high).#digits(value - high * 1e9 | 0, 9);
    }
    const small = value | 0;
    let count = 1;
    for (let next = 10; next <= small; next *= 10) count++;
    return this.#digits(small, count);
  }

  /** An integer from 0 to 2^53 - 1 as a varint. */
  varint(value: number): this {
    let rest = value;
    for (; rest > 0x7fff_ffff; rest = Math.floor(rest / 128)) {
      this.byte(rest & 127 | 128);
    }
    for (rest |= 0; rest > 127; rest >>= 7) this.byte(rest & 127 | 128);
    return this.byte(rest);
  }

  /** Starts a protobuf field of unknown length. Returns the start of its value, for `close`. */
  open(tag: number): number {
    return this.byte(tag).byte(0).length;
  }

  /** Writes the length of the field whose value begins at `start`. */
  close(start: number): this {
    const size = this.length - start;
    if (size < 128) {
      this.bytes[start - 1] = size;
      return this;
    }
    const more = (31 - Math.clz32(size)) / 7 | 0;
    this.reserve(more).copyWithin(start + more, start, this.length);
    this.length = start - 1;
    this.varint(size).length += size;
    return this;
  }

  #digits(value: number, count: number): this {
    this.reserve(count);
    const { view, length: to } = this;
    let rest = value;
    for (let at = to + count - 2 | 0; at >= to; at = at - 2 | 0) {
      const next = (rest >>> 0) / 100 | 0;
      view.setUint16(at, digitPairs[rest - Math.imul(next, 100) | 0]!, true);
      rest = next;
    }
    if (count & 1) view.setUint8(to, 48 + rest);
    this.length = to + count;
    return this;
  }

  #grow(size: number): void {
    // The reserve keeps the fields after one large value from doubling the buffer.
    const larger = new Uint8Array(
      Math.max(this.length + size + 256, 2 * this.bytes.length),
    );
    larger.set(this.written);
    this.#use(larger);
  }

  #use(bytes: Uint8Array): void {
    this.bytes = bytes;
    this.view = viewOf(bytes);
    this.#capacity = bytes.length;
  }
}

export function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}

/** Copies a part of `source` to `target` at `to`, and returns the end there. */
export function copyRange(
  target: DataView,
  to: number,
  source: DataView,
  start: number,
  end: number,
): number {
  const size = end - start | 0;
  if (size > loopBytesMax) copyLong(target, to, source, start, size);
  else if (size >= 8) {
    // The last step overlaps the step before it. With `| 0`, V8 skips overflow checks.
    const shift = to - start | 0, last = end - 8 | 0;
    for (let at = start | 0; at < last; at = at + 8 | 0) {
      target.setBigInt64(at + shift | 0, source.getBigInt64(at, true), true);
    }
    target.setBigInt64(last + shift | 0, source.getBigInt64(last, true), true);
  } else if (size >= 4) {
    target.setInt32(to, source.getInt32(start, true), true);
    target.setInt32(to + size - 4, source.getInt32(end - 4, true), true);
  } else copyShort(target, to, source, start, size);
  return to + size | 0;
}

// The rare cases are separate functions, because V8 inlines only a small function.
function copyLong(
  target: DataView,
  to: number,
  source: DataView,
  start: number,
  size: number,
): void {
  new Uint8Array(target.buffer, target.byteOffset + to, size)
    .set(new Uint8Array(source.buffer, source.byteOffset + start, size));
}

function copyShort(
  target: DataView,
  to: number,
  source: DataView,
  start: number,
  size: number,
): void {
  for (let i = 0; i < size; i++) {
    target.setUint8(to + i, source.getUint8(start + i));
  }
}

/** The bytes of a text that is written often. */
export function constant(text: string): DataView {
  return viewOf(new TextEncoder().encode(text));
}

export function append(out: ByteWriter, bytes: DataView): ByteWriter {
  return out.range(bytes, 0, bytes.byteLength);
}
