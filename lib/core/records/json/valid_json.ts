// Pure: no I/O, no clock, no randomness.
/**
 * Walks through JSON that `scanJson` has accepted before, so it checks nothing. Each value must be inside an object or
 * an array.
 */
import { type ByteWriter, viewOf } from "../byte_writer.ts";

const quote = 0x22, comma = 0x2c, colon = 0x3a, backslash = 0x5c;

/** The byte that each letter after a backslash stands for. */
const escaped = new Uint8Array(128);
for (const letter of '"\\/bfnrt') {
  escaped[letter.charCodeAt(0)] = JSON.parse(`"\\${letter}"`).charCodeAt(0);
}

export class ValidJson {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  /** The position of the next byte. */
  at = 0;
  /** Four bytes can be read before this position. */
  readonly #lastWord: number;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.view = viewOf(bytes);
    this.#lastWord = bytes.length - 3;
  }

  /** Moves over white space, a comma or a colon. Returns the first byte of a name or a value, or a closing bracket. */
  skipGap(): number {
    const { view } = this;
    let { at } = this, byte = view.getUint8(at);
    while (byte === comma || byte === colon || byte <= 0x20) {
      byte = view.getUint8(++at);
    }
    this.at = at;
    return byte;
  }

  /** Moves over the next bytes if they are the `size` bytes of `text`. */
  skipIf(text: DataView, size: number): boolean {
    const { view, at } = this;
    if (at + size > this.#lastWord + 3) return false;
    let n = 0;
    for (; n + 4 <= size; n += 4) {
      if (view.getInt32(at + n, true) !== text.getInt32(n, true)) return false;
    }
    for (; n < size; n++) {
      if (view.getUint8(at + n) !== text.getUint8(n)) return false;
    }
    this.at = at + size;
    return true;
  }

  /** Returns true if the string has no escape. */
  skipString(): boolean {
    let at = this.#plainEnd(this.at + 1), isPlain = true;
    for (; this.view.getUint8(at) === backslash; isPlain = false) {
      at = this.#plainEnd(at + 2);
    }
    this.at = at + 1;
    return isPlain;
  }

  /** For a number, `true`, `false` and `null`. */
  skipWord(): void {
    const { view } = this;
    let { at } = this, byte;
    do byte = view.getUint8(++at); while (
      byte > 0x20 && byte !== comma && (byte | 0x20) !== 0x7d
    );
    this.at = at;
  }

  skipValue(): void {
    let depth = 0;
    do {
      // The two kinds of brackets differ only in this bit.
      const byte = this.skipGap() | 0x20;
      if (byte === quote) this.skipString();
      else if (byte < 0x7b) this.skipWord();
      else {
        depth += byte === 0x7b ? 1 : -1;
        this.at++;
      }
    } while (depth > 0);
  }

  /** Moves over a string, and appends its text as UTF-8. At an unpaired surrogate, it gives up and returns false. */
  copyString(out: ByteWriter): boolean {
    const { view } = this;
    for (let start = this.at + 1; start >= 0;) {
      const end = this.#plainEnd(start);
      out.range(view, start, end);
      this.at = end + 1;
      if (view.getUint8(end) === quote) return true;
      start = writeEscape(view, end, out);
    }
    return false;
  }

  /** The position of the next quote or backslash. */
  #plainEnd(start: number): number {
    const { view } = this, last = this.#lastWord;
    let at = start | 0;
    for (; at < last; at = at + 4 | 0) {
      const word = view.getInt32(at, true);
      const marks = ((word ^ 0x22222222) - 0x01010101 |
        (word ^ 0x5c5c5c5c) - 0x01010101) & ~word & 0x80808080;
      if (marks !== 0) return at + (31 - Math.clz32(marks & -marks) >> 3);
    }
    while (view.getUint8(at) !== quote && view.getUint8(at) !== backslash) at++;
    return at;
  }
}

/** Returns the position after the escape, or -1 for an unpaired surrogate. */
function writeEscape(view: DataView, at: number, out: ByteWriter): number {
  const letter = view.getUint8(at + 1);
  if (letter !== 0x75) {
    out.byte(escaped[letter]!);
    return at + 2;
  }
  const unit = unitAt(view, at);
  if (unit < 0xd800 || unit > 0xdfff) {
    writeCodePoint(unit, out);
    return at + 6;
  }
  const low = view.getUint16(at + 6) === 0x5c75 ? unitAt(view, at + 6) : 0;
  if (unit >= 0xdc00 || low < 0xdc00 || low > 0xdfff) return -1;
  writeCodePoint(0x10000 + (unit - 0xd800 << 10 | low - 0xdc00), out);
  return at + 12;
}

/** The value of an escape such as `\u00e9`. */
function unitAt(view: DataView, at: number): number {
  let unit = 0;
  for (let n = 2; n < 6; n++) {
    const digit = view.getUint8(at + n);
    unit = unit << 4 | (digit & 15) + (digit > 0x39 ? 9 : 0);
  }
  return unit;
}

function writeCodePoint(point: number, out: ByteWriter): void {
  if (point < 0x80) return void out.byte(point);
  let more = point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  out.byte(0xff80 >> more | point >> 6 * more);
  while (more-- > 0) out.byte(0x80 | point >> 6 * more & 63);
}
