/**
 * Recognizes the dates and times of ISO 8601 in place, also with a space for the `T`. It takes only those
 * that each target has: no year 0, no 30 February, no leap second.
 */
import type { DataType, TimeType } from "./data_type.ts";
import { timeDigitsMax } from "./limits.ts";
import { digitsEnd } from "./number_text.ts";

type Time = Extract<DataType, { kind: "time" }>;

const plus = 0x2b, minus = 0x2d, colon = 0x3a;
const dateChars = "2026-01-31".length;
const date: Time = { kind: "time", form: "date", digits: 0 };
const clocks = typesOf("clock");
const locals = typesOf("local");
const instants = typesOf("instant");

function typesOf(form: TimeType["form"]): readonly Time[] {
  return Array.from(
    { length: timeDigitsMax + 1 },
    (_, digits) => ({ kind: "time", form, digits }),
  );
}

/** The type has the digits after the seconds that the text needs. Trailing zeros do not count. */
export function timeIn(
  bytes: Uint8Array,
  start: number,
  end: number,
): Time | undefined {
  if (end - start < "13:45:00".length) return undefined;
  const hasDate = bytes[start + 2] !== colon;
  if (hasDate) {
    if (end - start < dateChars || !isDate(bytes, start)) return undefined;
    if (end - start === dateChars) return date;
    const between = bytes[start + dateChars];
    if (between !== 0x54 && between !== 0x20) return undefined;
  }
  let at = hasDate ? start + dateChars + 1 : start, digits = 0;
  if (
    end - at < 5 || pair(bytes, at) > 23 || bytes[at + 2] !== colon ||
    pair(bytes, at + 3) > 59
  ) return undefined;
  at += 5;
  if (end - at >= 3 && bytes[at] === colon && pair(bytes, at + 1) <= 59) {
    at += 3;
    if (end - at >= 2 && bytes[at] === 0x2e) {
      const first = at + 1;
      at = digitsEnd(bytes, first, end);
      if (at === first || at - first > timeDigitsMax) return undefined;
      digits = at - first;
      while (digits > 0 && bytes[first + digits - 1] === 0x30) digits--;
    }
  }
  if (at === end) return (hasDate ? locals : clocks)[digits];
  return hasDate && isZone(bytes, at, end) ? instants[digits] : undefined;
}

function isDate(bytes: Uint8Array, at: number): boolean {
  if (bytes[at + 4] !== minus || bytes[at + 7] !== minus) return false;
  const century = pair(bytes, at), year = pair(bytes, at + 2);
  const month = pair(bytes, at + 5), day = pair(bytes, at + 8);
  if (century > 99 || year > 99 || century + year === 0) return false;
  const isLeap = (year || century) % 4 === 0;
  const days = month === 2 ? isLeap ? 29 : 28 : 30 + (month + (month >> 3) & 1);
  return month >= 1 && month <= 12 && day >= 1 && day <= days;
}

/** `Z`, `+01`, `+0100` or `+01:00`. */
function isZone(bytes: Uint8Array, at: number, end: number): boolean {
  const sign = bytes[at], size = end - at;
  if (size === 1) return sign === 0x5a;
  if (sign !== plus && sign !== minus || pair(bytes, at + 1) > 15) return false;
  return size === 3 ||
    (size === 5 || size === 6 && bytes[at + 3] === colon) &&
      pair(bytes, end - 2) <= 59;
}

/** The value of two digits, or 100. */
function pair(bytes: Uint8Array, at: number): number {
  const high = bytes[at]! - 0x30, low = bytes[at + 1]! - 0x30;
  return high >= 0 && high <= 9 && low >= 0 && low <= 9 ? 10 * high + low : 100;
}
