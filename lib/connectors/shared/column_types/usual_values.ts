/**
 * Recognizes the usual values of a type in one pass: short numbers without an exponent, and times. A sink checks
 * each value of each row, so it asks `fits` only about the others.
 */
import { type DataType, entryFor, integers } from "./data_type.ts";
import { timeIn } from "./time_text.ts";

const quote = 0x22, minus = 0x2d, point = 0x2e, zero = 0x30;
/** A double holds each number of this length. */
const numberCharsMax = 15;

export class UsualValues {
  /** The digits before the point and after it that the type holds in any case. */
  readonly #digits: number;
  readonly #scale: number;
  readonly #time: Extract<DataType, { kind: "time" }> | undefined;
  /** The result of `timeIn` for the last time that has fitted. */
  #lastTime: DataType | undefined;

  constructor(type: DataType) {
    [this.#digits, this.#scale] = certainDigits(type);
    this.#time = type.kind === "time" ? type : undefined;
  }

  /** If this is true, the value fits the type. */
  has(bytes: Uint8Array, start: number, end: number, isCell: boolean): boolean {
    const quotes = bytes[start] === quote ? 1 : 0;
    if (this.#time) {
      return quotes === 1 && this.#hasTime(bytes, start + 1, end - 1);
    }
    return (isCell || quotes === 0) &&
      this.#hasNumber(bytes, start + quotes, end - quotes);
  }

  #hasTime(bytes: Uint8Array, start: number, end: number): boolean {
    const time = timeIn(bytes, start, end);
    if (!time) return false;
    if (time === this.#lastTime) return true;
    const { form, digits } = this.#time!;
    if (time.form !== form || time.digits > digits) return false;
    this.#lastTime = time;
    return true;
  }

  #hasNumber(bytes: Uint8Array, start: number, end: number): boolean {
    if (end - start > numberCharsMax) return false;
    const first = bytes[start] === minus ? start + 1 : start;
    let wholeEnd = end;
    for (let at = first; at < end; at++) {
      const byte = bytes[at]!;
      if (byte - zero >>> 0 <= 9) continue;
      if (byte !== point || wholeEnd < end || at === end - 1) return false;
      wholeEnd = at;
    }
    // `007` is no number, and `-0` is no integer.
    return wholeEnd > first && wholeEnd - first <= this.#digits &&
      end - wholeEnd - 1 <= this.#scale &&
      (bytes[first] !== zero || wholeEnd === start + 1);
  }
}

export function certainDigits(type: DataType): [digits: number, scale: number] {
  switch (type.kind) {
    case "double":
    case "bigDecimal":
      return [numberCharsMax, numberCharsMax];
    case "decimal":
      return [type.digits, type.scale];
    case "number":
      return [
        Math.min(type.digits, numberCharsMax),
        type.isInteger ? 0 : Math.min(type.scale, numberCharsMax),
      ];
    default: {
      const size = entryFor(integers, type);
      // Each 10 bits hold 3 digits.
      return [size?.isSigned ? Math.floor(3 * (size.bits - 1) / 10) : 0, 0];
    }
  }
}
