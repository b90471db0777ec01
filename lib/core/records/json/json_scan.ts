/**
 * Checks JSON in a range of bytes, and finds its parts, without making an object or a string. It
 * accepts exactly what a strict UTF-8 decoder and `JSON.parse` accept, at any depth. A byte order
 * mark is refused.
 */
import { ByteWriter } from "../byte_writer.ts";
import { layoutDocumentBytesMax } from "../limits.ts";

/** After this many objects in a row without the expected layout, the layout of the last one is expected. */
export const layoutMissesMax = 64;

/** Bytes in two forms, as a BatchView and a ByteWriter have them. */
export interface JsonSource {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

/** An object or an array. */
export type Holder = { [name: string | number]: unknown };

/** The bits of the result of `scanJson`. */
export const JsonFlag = {
  Valid: 1,
  Object: 2,
  Array: 4,
  /** The white space has a line feed or a carriage return. */
  LineEnds: 8,
  /** A string or a name has a backslash. */
  Escapes: 16,
  /** A string or a name has a byte beyond ASCII. */
  NonAscii: 32,
  /**
   * A number is odd: JavaScript may print it differently, as with 1.10, -0, 1e3 or 16 digits. All
   * other numbers are smaller than 10^15.
   */
  OddNumbers: 64,
  /** The text has white space outside of its strings. */
  Spaces: 128,
} as const;

/** The members of the outermost object, or the elements of the outermost array. Reuse it. */
export class JsonParts {
  count = 0;
  /** Names are without their quotes, still escaped, and may repeat. An element's name is empty. */
  readonly nameStarts: number[] = [];
  readonly nameEnds: number[] = [];
  /** Values are whole JSON texts, without white space around them. */
  readonly valueStarts: number[] = [];
  readonly valueEnds: number[] = [];
  /** Texts with the same layout have the same names. Undefined if the text has no known layout. */
  layout: JsonLayout | undefined = undefined;
  /** The layout that the next scan tries first, and the scans in a row that it has not fitted. */
  expected: JsonLayout | undefined = undefined;
  misses = 0;
}

/** The text around the values of an object. Most records share it, and to compare it is faster than to scan it. */
export class JsonLayout {
  /** The object with 0 for each value. */
  readonly #text = new ByteWriter();
  readonly #parts = new JsonParts();
  readonly #flags: number;

  constructor(view: DataView, start: number, end: number, parts: JsonParts) {
    const text = this.#text;
    let at = start;
    for (let k = 0; k < parts.count; at = parts.valueEnds[k++]!) {
      text.range(view, at, parts.valueStarts[k]!).byte(0x30);
    }
    text.range(view, at, end);
    this.#flags = scanWhole(text.view, 0, text.length, this.#parts);
  }

  /** As `scanJson`. It also returns 0 for JSON with another layout. */
  scan(
    view: DataView,
    start: number,
    end: number,
    parts: JsonParts,
    oddNumbers: number[] | undefined,
  ): number {
    const { view: own, length } = this.#text;
    const { count, nameStarts, nameEnds, valueStarts } = this.#parts;
    found.flags = this.#flags;
    let at = start | 0, from = 0;
    for (let k = 0; k < count; k++) {
      const to = valueStarts[k]!, shift = at - from | 0;
      at = to + shift | 0;
      if (at >= end || !hasWords(view, shift, own, from, to)) return 0;
      parts.nameStarts[k] = nameStarts[k]! + shift;
      parts.nameEnds[k] = nameEnds[k]! + shift;
      parts.valueStarts[k] = at;
      const byte = view.getUint8(at);
      if (byte === 0x22) at = stringEnd(view, at + 1, end);
      else if (byte <= 0x39) at = numberEnd(view, at, end, oddNumbers);
      else at = valueEnd(view, at, end, undefined, oddNumbers);
      if (at < 0) return 0;
      parts.valueEnds[k] = at;
      from = to + 1;
    }
    if (end - at !== length - from) return 0;
    while (at < end) if (view.getUint8(at++) !== own.getUint8(from++)) return 0;
    parts.count = count;
    return found.flags;
  }
}

/** True if `view` has a range of `own`, moved by `shift`. The range has at least four bytes. */
function hasWords(
  view: DataView,
  shift: number,
  own: DataView,
  from: number,
  to: number,
): boolean {
  const last = to - 4 | 0;
  for (let at = from | 0; at < last; at = at + 4 | 0) {
    if (view.getInt32(at + shift | 0, true) !== own.getInt32(at, true)) {
      return false;
    }
  }
  return view.getInt32(last + shift, true) === own.getInt32(last, true);
}

/** The flags of the running scan. */
const found = { flags: 0 };
/** The closing brackets of the outer levels. A deeper text gets a stack of its own. */
const usualStack: Uint8Array = new Uint8Array(256);

/**
 * Returns 0 if the range is not JSON, and otherwise bits of `JsonFlag`. Fills `parts`, and adds the
 * start and the end of each odd number to `oddNumbers`.
 */
export function scanJson(
  view: DataView,
  start: number,
  end: number,
  parts?: JsonParts,
  oddNumbers?: number[],
): number {
  if (parts === undefined) {
    return scanWhole(view, start, end, parts, oddNumbers);
  }
  const oddCount = oddNumbers?.length ?? 0;
  parts.layout = parts.expected;
  let flags = parts.layout?.scan(view, start, end, parts, oddNumbers) ?? 0;
  if (flags !== 0) {
    parts.misses = 0;
    return flags;
  }
  parts.layout = undefined;
  if (oddNumbers && oddNumbers.length > oddCount) oddNumbers.length = oddCount;
  flags = scanWhole(view, start, end, parts, oddNumbers);
  if (
    flags & JsonFlag.Object && end - start <= layoutDocumentBytesMax &&
    ++parts.misses % layoutMissesMax === 0
  ) parts.expected = new JsonLayout(view, start, end, parts);
  return flags;
}

function scanWhole(
  view: DataView,
  start: number,
  end: number,
  parts: JsonParts | undefined,
  oddNumbers?: number[],
): number {
  found.flags = JsonFlag.Valid;
  if (parts !== undefined) parts.count = 0;
  const first = spaceEnd(view, start, end), byte = byteAt(view, first, end);
  if (byte === 0x7b) found.flags |= JsonFlag.Object;
  else if (byte === 0x5b) found.flags |= JsonFlag.Array;
  const at = valueEnd(view, first, end, parts, oddNumbers);
  return at >= 0 && spaceEnd(view, at, end) === end ? found.flags : 0;
}

/** The position behind a value. Like the other functions that find an end, it returns -1 for a fault. */
function valueEnd(
  view: DataView,
  start: number,
  end: number,
  parts: JsonParts | undefined,
  oddNumbers: number[] | undefined,
): number {
  let stack = usualStack;
  let depth = 0;
  let closer = 0;
  for (let at = start | 0;;) {
    let byte = byteAt(view, at, end);
    if (byte <= 0x20) byte = byteAt(view, at = spaceEnd(view, at, end), end);
    let nameStart = 0, nameEnd = 0;
    if (closer === 0x7d) {
      if (byte !== 0x22) return -1;
      at = stringEnd(view, nameStart = at + 1, end);
      if (at < 0) return -1;
      nameEnd = at - 1;
      if (byteAt(view, at, end) !== 0x3a) {
        if (byteAt(view, at = spaceEnd(view, at, end), end) !== 0x3a) return -1;
      }
      byte = byteAt(view, ++at, end);
      if (byte <= 0x20) byte = byteAt(view, at = spaceEnd(view, at, end), end);
    }
    if (parts !== undefined && depth === 1) {
      parts.nameStarts[parts.count] = nameStart;
      parts.nameEnds[parts.count] = nameEnd;
      parts.valueStarts[parts.count] = at;
    }
    if (byte === 0x22) at = stringEnd(view, at + 1, end);
    else if (byte <= 0x39) at = numberEnd(view, at, end, oddNumbers);
    else if (byte === 0x7b || byte === 0x5b) {
      at = spaceEnd(view, at + 1, end);
      if (byteAt(view, at, end) !== byte + 2) {
        if (depth === stack.length) stack = doubled(stack);
        stack[depth++] = closer;
        closer = byte + 2;
        continue;
      }
      at++;
    } else at = wordEnd(view, at, end);
    if (at < 0) return -1;
    // A value has ended. Each closing bracket ends one more.
    for (;; closer = stack[--depth]!) {
      if (depth === 0) return at;
      if (parts !== undefined && depth === 1) {
        parts.valueEnds[parts.count++] = at;
      }
      byte = byteAt(view, at, end);
      if (byte <= 0x20) byte = byteAt(view, at = spaceEnd(view, at, end), end);
      at++;
      if (byte === 0x2c) break;
      if (byte !== closer) return -1;
    }
  }
}

/** 0 behind the end, because that byte is valid nowhere. */
function byteAt(view: DataView, at: number, end: number): number {
  return at < end ? view.getUint8(at) : 0;
}

function spaceEnd(view: DataView, at: number, end: number): number {
  for (; at < end; at++) {
    const byte = view.getUint8(at);
    if (byte === 0x0a || byte === 0x0d) found.flags |= JsonFlag.LineEnds;
    else if (byte !== 0x20 && byte !== 0x09) break;
    found.flags |= JsonFlag.Spaces;
  }
  return at;
}

/** The position behind the closing quote. */
function stringEnd(view: DataView, at: number, end: number): number {
  for (const last = end - 4 | 0; at <= last; at = at + 4 | 0) {
    const word = view.getInt32(at, true);
    // Marks the first quote, control character, backslash or byte beyond ASCII. The XOR makes the
    // quote a neighbour of the control characters.
    const marks = ((word ^ 0x02020202) - 0x21212121 |
      (word ^ 0x5c5c5c5c) - 0x01010101 | word) & 0x80808080;
    if (marks === 0) continue;
    at += 31 - Math.clz32(marks & -marks) >> 3;
    if (view.getUint8(at) === 0x22) return at + 1;
    at = charEnd(view, at, end) - 4;
    if (at === -5) return -1;
  }
  while (at >= 0 && at < end) {
    if (view.getUint8(at) === 0x22) return at + 1;
    at = charEnd(view, at, end);
  }
  return -1;
}

function charEnd(view: DataView, at: number, end: number): number {
  let byte = view.getUint8(at);
  if (byte === 0x5c) return escapeEnd(view, at + 1, end);
  if (byte < 0x80) return byte < 0x20 ? -1 : at + 1;
  found.flags |= JsonFlag.NonAscii;
  // Characters beyond ASCII often come in a row.
  for (; byte >= 0x80; byte = byteAt(view, at, end)) {
    const second = byteAt(view, at + 1, end);
    if ((second & 0xc0) !== 0x80 || byte < 0xc2) return -1;
    at += 2;
    if (byte < 0xe0) continue;
    if ((byteAt(view, at++, end) & 0xc0) !== 0x80) return -1;
    // The first two bytes show an overlong form, a surrogate, or a value beyond U+10FFFF.
    const pair = byte << 8 | second;
    if (pair < 0xe0a0 || pair >= 0xeda0 && pair < 0xee00) return -1;
    if (byte < 0xf0) continue;
    if (pair < 0xf090 || pair > 0xf48f) return -1;
    if ((byteAt(view, at++, end) & 0xc0) !== 0x80) return -1;
  }
  return at;
}

function escapeEnd(view: DataView, at: number, end: number): number {
  found.flags |= JsonFlag.Escapes;
  const byte = byteAt(view, at, end);
  if (byte !== 0x75) {
    const isKnown = byte === 0x22 || byte === 0x5c || byte === 0x6e ||
      byte === 0x2f || byte === 0x74 || byte === 0x72 || byte === 0x62 ||
      byte === 0x66;
    return isKnown ? at + 1 : -1;
  }
  for (let i = 1; i <= 4; i++) {
    const digit = byteAt(view, at + i, end);
    if (digit - 0x30 >>> 0 > 9 && (digit | 0x20) - 0x61 >>> 0 > 5) return -1;
  }
  return at + 5;
}

function numberEnd(
  view: DataView,
  start: number,
  end: number,
  oddNumbers: number[] | undefined,
): number {
  const first = byteAt(view, start, end) === 0x2d ? start + 1 : start;
  const isBelowOne = byteAt(view, first, end) === 0x30;
  let at = isBelowOne ? first + 1 : digitsEnd(view, first, end);
  if (at < 0) return -1;
  let isOdd = isBelowOne && first > start;
  if (byteAt(view, at, end) === 0x2e) {
    const fraction = at + 1;
    at = digitsEnd(view, fraction, end);
    if (at < 0) return -1;
    // JavaScript prints a number with many leading zeros with an exponent.
    isOdd = view.getUint8(at - 1) === 0x30 ||
      isBelowOne && at - fraction > 6 && view.getInt32(fraction) === 0x30303030;
  }
  if ((byteAt(view, at, end) | 0x20) === 0x65) {
    const sign = byteAt(view, ++at, end);
    at = digitsEnd(view, sign === 0x2b || sign === 0x2d ? at + 1 : at, end);
    isOdd = true;
  }
  if (isOdd || at - first > 15) {
    found.flags |= JsonFlag.OddNumbers;
    oddNumbers?.push(start, at);
  }
  return at;
}

function digitsEnd(view: DataView, start: number, end: number): number {
  let at = start;
  while (at < end && view.getUint8(at) - 0x30 >>> 0 <= 9) at++;
  return at > start ? at : -1;
}

/** The end of `true`, `null` or `false`. */
function wordEnd(view: DataView, at: number, end: number): number {
  const word = at + 4 <= end ? view.getInt32(at) : 0;
  if (word === 0x74727565 || word === 0x6e756c6c) return at + 4;
  return word === 0x66616c73 && byteAt(view, at + 4, end) === 0x65
    ? at + 5
    : -1;
}

function doubled(stack: Uint8Array): Uint8Array {
  const larger = new Uint8Array(2 * stack.length);
  larger.set(stack);
  return larger;
}

/** The bytes of a range of UTF-8, minus its length as a string. */
export function surplusBytes(
  view: DataView,
  start: number,
  end: number,
): number {
  let surplus = 0;
  for (let at = start; at < end; at++) {
    while (at + 4 < end && (view.getInt32(at) & 0x80808080) === 0) at += 4;
    const byte = view.getUint8(at);
    if (byte >= 0xc0) surplus += byte < 0xe0 ? 1 : 2;
  }
  return surplus;
}
