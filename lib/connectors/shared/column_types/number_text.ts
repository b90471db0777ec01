/** Reads the text of a number in place. `007`, `+49` and `1.` are no numbers, because they are usually codes. */

/** The digits of a number. `numberIn` reuses one object. */
export interface NumberText {
  /** The digits before the point without leading zeros, and those after it. Both follow the exponent. */
  digits: number;
  scale: number;
  /** The scale without trailing zeros. */
  usedScale: number;
  /** The digits from the first to the last that is not zero. */
  significant: number;
  /** True without a point and an exponent, except for `-0`. */
  isWhole: boolean;
  /** True for `12e3`, with no point and no sign in the exponent. Ids look like that too. */
  isLikeId: boolean;
}

const found: NumberText = {
  digits: 0,
  scale: 0,
  usedScale: 0,
  significant: 0,
  isWhole: true,
  isLikeId: false,
};
const plus = 0x2b, minus = 0x2d, point = 0x2e, zero = 0x30;
const decoder = new TextDecoder();

/** The result is valid until the next call. */
export function numberIn(
  bytes: Uint8Array,
  start: number,
  end: number,
): NumberText | undefined {
  const first = bytes[start] === minus ? start + 1 : start;
  const wholeEnd = digitsEnd(bytes, first, end);
  if (wholeEnd - first > 1 && bytes[first] === zero) return undefined;
  const hasPoint = wholeEnd < end && bytes[wholeEnd] === point;
  const last = hasPoint ? digitsEnd(bytes, wholeEnd + 1, end) : wholeEnd;
  if (last === (hasPoint ? wholeEnd + 1 : first)) return undefined;
  const exponent = last === end ? 0 : exponentIn(bytes, last, end);
  if (exponent === undefined) return undefined;
  let from = first, to = last;
  while (from < to && bytes[from]! <= zero) from++;
  while (from < to && bytes[to - 1]! <= zero) to--;
  // The powers of ten above the first digit, and of the last.
  const high = wholeEnd - from + (from > wholeEnd ? 1 : 0) + exponent;
  const low = wholeEnd - to + (to > wholeEnd ? 1 : 0) + exponent;
  const isZero = from === to;
  found.digits = isZero ? 0 : Math.max(0, high);
  found.scale = Math.max(0, (hasPoint ? last - wholeEnd - 1 : 0) - exponent);
  found.usedScale = isZero ? 0 : Math.max(0, -low);
  found.significant = isZero ? 0 : high - low;
  found.isWhole = wholeEnd === end && !(isZero && first > start);
  found.isLikeId = !hasPoint && last < end && bytes[last + 1]! >= zero;
  return found;
}

function exponentIn(
  bytes: Uint8Array,
  start: number,
  end: number,
): number | undefined {
  const sign = bytes[start + 1];
  const first = sign === plus || sign === minus ? start + 2 : start + 1;
  const isValid = (bytes[start]! | 32) === 0x65 && first < end &&
    end - first <= 6 && digitsEnd(bytes, first, end) === end;
  if (!isValid) return undefined;
  let value = 0;
  for (let at = first; at < end; at++) value = 10 * value + bytes[at]! - zero;
  return sign === minus ? -value : value;
}

export function digitsEnd(
  bytes: Uint8Array,
  start: number,
  end: number,
): number {
  let at = start;
  while (at < end && bytes[at]! - zero >>> 0 <= 9) at++;
  return at;
}

/** True if a whole number is in the range of an integer of this size. */
export function isInRange(
  { digits }: NumberText,
  { bits, isSigned }: { readonly bits: number; readonly isSigned: boolean },
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  if (!isSigned && bytes[start] === minus) return false;
  // Each 10 bits hold 3 digits.
  if (10 * digits <= 3 * (bits - 1)) return true;
  if (digits > 20) return false;
  const value = BigInt(textIn(bytes, start, end));
  return value === (isSigned ? BigInt.asIntN : BigInt.asUintN)(bits, value);
}

/** True if the nearest float has these digits: as its shortest text, or as `%.17g` prints it. */
export function isFloatText(
  { digits, usedScale, significant }: NumberText,
  bits: 32 | 64,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  const isShort = significant <= (bits === 32 ? 6 : 15);
  if (isShort && digits < 38 && usedScale < 38) return true;
  if (significant > 100) return false;
  if (bits === 64 && !Number.isNaN(exactDouble(bytes, start, end))) return true;
  const text = textIn(bytes, start, end);
  const value = bits === 32 ? Math.fround(Number(text)) : Number(text);
  if (value === 0 || !Number.isFinite(value)) return false;
  const shortest = `${value}`;
  if (shortest === text) return true;
  const given = significantDigits(text);
  return given === significantDigits(shortest) ||
    given === significantDigits(value.toPrecision(significant));
}

const powers = Array.from({ length: 23 }, (_, n) => Number(`1e${n}`));

/**
 * The double of a text such as `0.14285714285714285`, without a string. It is NaN unless the text has up to 18
 * digits after its leading zeros and no exponent, and the double surely prints as these digits.
 */
export function exactDouble(
  bytes: Uint8Array,
  start: number,
  end: number,
): number {
  const first = bytes[start] === minus ? start + 1 : start;
  let high = 0, low = 0, unit = 1, wholeEnd = end;
  for (let at = first; at < end; at++) {
    const digit = bytes[at]! - zero;
    if (digit >>> 0 > 9) {
      if (bytes[at] !== point || wholeEnd < end || at + 1 === end) return NaN;
      wholeEnd = at;
    } else if (at < end - 8) high = 10 * high + digit;
    else low = 10 * low + digit, unit *= 10;
  }
  const power = powers[wholeEnd === end ? 0 : end - wholeEnd - 1];
  if (wholeEnd - first > 1 ? bytes[first] === zero : wholeEnd === first) {
    return NaN;
  }
  // The digits without the point are `high + low`, and a double holds each of the two.
  if (power === undefined || high > 2e10) return NaN;
  high *= unit;
  const sign = first > start ? -1 : 1, guess = (high + low) / power;
  if (high + low < 1e15) return sign * guess;
  const product = guess * power;
  const rest = high - product + low - productError(guess, power, product);
  const value = guess + rest / power * (1 + 1e-9);
  const isSure = value === guess + rest / power * (1 - 1e-9) &&
    Math.abs(rest - (value - guess) * power) < 0.499;
  return isSure ? sign * value : NaN;
}

/** What the rounded `product` of `a` and `b` lacks, by Dekker's halves of 26 bits. */
function productError(a: number, b: number, product: number): number {
  const splitter = 2 ** 27 + 1;
  const a1 = splitter * a - (splitter * a - a), a2 = a - a1;
  const b1 = splitter * b - (splitter * b - b), b2 = b - b1;
  return a1 * b1 - product + a1 * b2 + a2 * b1 + a2 * b2;
}

function significantDigits(text: string): string {
  return text.replace(/[-.]|e.*/gi, "").replace(/^0+|0+$/g, "");
}

/** `1.50` becomes `1.5`, and `1.00` becomes `1`. Any text that is no decimal with a point stays. */
export function withoutZeros(text: string): string {
  if (!/^-?\d+\.\d+$/.test(text)) return text;
  let end = text.length;
  while (text[end - 1] === "0") end--;
  return text.slice(0, text[end - 1] === "." ? end - 1 : end);
}

/** The value of `NaN`, `inf` or `-Infinity`, as Python, DuckDB and PostgreSQL spell them. */
export function nonFiniteIn(
  bytes: Uint8Array,
  start: number,
  end: number,
): number | undefined {
  const letter = bytes[bytes[start] === minus ? start + 1 : start]! | 32;
  return end - start <= 9 && (letter === 0x69 || letter === 0x6e)
    ? nonFinite.get(textIn(bytes, start, end))
    : undefined;
}

const nonFinite: ReadonlyMap<string, number> = new Map([
  ["NaN", NaN],
  ["nan", NaN],
  ...["inf", "Inf", "Infinity"].flatMap((name) =>
    [[name, Infinity], [`-${name}`, -Infinity]] as const
  ),
]);

/** For short texts of ASCII, a loop is faster than the decoder. */
export function textIn(bytes: Uint8Array, start: number, end: number): string {
  let text = "";
  for (let at = start; at < end; at++) {
    const byte = bytes[at]!;
    if (byte > 127 || end - start > 12) {
      return decoder.decode(bytes.subarray(start, end));
    }
    text += String.fromCharCode(byte);
  }
  return text;
}
