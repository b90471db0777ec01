// Pure: no I/O, no clock, no randomness.
/** Finds the JSON numbers and times that have more digits than their column keeps. */
import { textIn } from "../../../../proto/text_cache.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";

export interface Precision {
  /** JSON of up to this length needs no check. */
  readonly exactBytes: number;
  /** True if the column stores another value than the number or text in this range. */
  readonly rounds: (bytes: Uint8Array, start: number, end: number) => boolean;
}

const char = {
  space: 32,
  quote: 34,
  minus: 45,
  dot: 46,
  zero: 48,
  colon: 58,
  e: 101,
};
/** The bytes that end an element of an array. */
const isMark = Uint8Array.from(
  { length: 256 },
  (_, byte) => Number('[]{},"\\'.includes(String.fromCharCode(byte))),
);

export const exact: Precision = {
  exactBytes: 2 ** 30 - 1,
  rounds: () => false,
};

/** A number with `scale` digits after the point. */
export function decimals(scale: number): Precision {
  return {
    // 1e-9 has four bytes.
    exactBytes: scale < 0 ? 0 : Math.min(scale + 2, 3),
    rounds: (bytes, start, end) => placesOf(bytes, start, end) > scale,
  };
}

/** A binary number of 32 bits. It keeps a value if it gives the same digits back, as for 0.1. */
export const float32: Precision = {
  exactBytes: 6,
  rounds(bytes, start, end) {
    const digits = digitsOf(bytes, start, end);
    if (digits <= 6) return false;
    const value = Number(bareText(bytes, start, end));
    const stored = Math.fround(value).toPrecision(Math.min(digits, 17));
    return Number.isFinite(value) && Number(stored) !== value;
  },
};

/** A binary number of 64 bits. It keeps a fraction if it gives the same digits back. */
export const float64: Precision = {
  exactBytes: 15,
  rounds(bytes, start, end) {
    const digits = digitsOf(bytes, start, end);
    if (digits <= 15) return false;
    const text = bareText(bytes, start, end), value = Number(text);
    if (!Number.isFinite(value)) return false;
    if (Math.abs(value) >= 2 ** 53 && /^-?\d+$/.test(text)) {
      return BigInt(value) !== BigInt(text);
    }
    // Most programs print the shortest digits, and some print a fixed number of them.
    if (`${value}` === text) return false;
    const given = significand(text);
    return given !== significand(`${value}`) &&
      given !== significand(value.toPrecision(Math.min(digits, 100)));
  },
};

/** The elements of an array with any dimensions, as JSON or as PostgreSQL's text `{1.5,2}`. */
export function elements({ exactBytes, rounds }: Precision): Precision {
  const quoted = new ByteWriter();
  return {
    exactBytes,
    rounds(bytes, start, end) {
      for (let from = start, to = start; to < end; to++) {
        if (!isMark[bytes[to]!]) continue;
        while (from < to && bytes[from]! <= char.space) from++;
        if (to > from && to - from + 2 > exactBytes) {
          quoted.length = 0;
          quoted.byte(char.quote);
          for (let at = from; at < to; at++) quoted.byte(bytes[at]!);
          const { bytes: element, length } = quoted.byte(char.quote);
          if (rounds(element, 0, length)) return true;
        }
        from = to + 1;
      }
      return false;
    },
  };
}

/** A time with `digits` digits of a second. `plainBytes` is its shortest JSON without them. */
export function seconds(digits: number, plainBytes: number): Precision {
  return {
    exactBytes: plainBytes + 1 + digits,
    rounds(bytes, start, end) {
      // The seconds of "2026-01-31T13:45:00" end at byte 20.
      const isIso = bytes[start + 5] === char.minus;
      let dot = isIso ? start + 20 : start;
      while (dot < end && bytes[dot] !== char.dot) dot++;
      // Skips the dots of a day such as "31.01.2026".
      while (dot < end && dot - start < 10 && bytes[dot - 3] !== char.colon) {
        do dot++; while (dot < end && bytes[dot] !== char.dot);
      }
      for (let at = dot + 1; at < end && isDigit(bytes[at]!); at++) {
        if (at - dot > digits && bytes[at] !== char.zero) return true;
      }
      return false;
    },
  };
}

/** A day without its time. */
export const days: Precision = {
  exactBytes: '"2026-01-31"'.length,
  rounds: (bytes, start, end) =>
    end - start >= 18 && bytes[start + 14] === char.colon &&
    bytes.subarray(start + 12, Math.min(start + 20, end)).some((byte) =>
      isDigit(byte) && byte !== char.zero
    ),
};

/** The place of the last digit other than 0: 2 for 1.250, and -2 for 300. */
function placesOf(bytes: Uint8Array, start: number, end: number): number {
  const quotes = bytes[start] === char.quote ? 1 : 0;
  let dot = -1, last = -1, at = start;
  for (; at < end - quotes && (bytes[at]! | 0x20) !== char.e; at++) {
    if (bytes[at] === char.dot) dot = at;
    else if (bytes[at] !== char.zero && isDigit(bytes[at]!)) last = at;
  }
  if (last < 0) return -Infinity;
  if (dot < 0) dot = at;
  const exponent = at < end - quotes
    ? Number(textIn(bytes, at + 1, end - quotes))
    : 0;
  return last - dot + (last < dot ? 1 : 0) - exponent;
}

/** The number of digits from the first to the last one other than 0. */
function digitsOf(bytes: Uint8Array, start: number, end: number): number {
  let digits = 0, zeros = 0;
  for (let at = start; at < end && (bytes[at]! | 0x20) !== char.e; at++) {
    if (bytes[at] === char.zero) zeros++;
    else if (isDigit(bytes[at]!)) {
      digits += digits > 0 ? zeros + 1 : 1;
      zeros = 0;
    }
  }
  return digits;
}

function bareText(bytes: Uint8Array, start: number, end: number): string {
  const quotes = bytes[start] === char.quote ? 1 : 0;
  return textIn(bytes, start + quotes, end - quotes);
}

function isDigit(byte: number): boolean {
  return byte - char.zero >>> 0 <= 9;
}

/** True if a binary number gives the same digits back, as for 0.1, and neither overflows nor underflows. */
export function floatKeeps(text: string, has32Bits: boolean): boolean {
  const digits = significand(text),
    stored = has32Bits ? Math.fround(+text) : +text;
  return digits === significand(`${stored}`) ||
    digits === significand(stored.toPrecision(Math.min(digits.length, 9) || 1));
}

/** The digits without the zeros around them. */
export function significand(text: string): string {
  const digits = text.replace(/e.*|\D/gi, "");
  let end = digits.length;
  while (digits[end - 1] === "0") end--;
  return digits.slice(0, end).replace(/^0+/, "");
}
