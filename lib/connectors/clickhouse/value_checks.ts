/**
 * Finds the JSON values that ClickHouse would store as other values without an error: it wraps an
 * integer, moves a time into the range of its type, and guesses the order of day and month. All other
 * faults are left to the server.
 */
import { textIn } from "../../../proto/text_cache.ts";
import {
  JsonParts,
  type JsonSource,
  scanJson,
} from "../../core/records/json/json_scan.ts";
import * as precision from "../shared/sql/precision.ts";
import { tupleCheck } from "./tuples.ts";

/** Returns the rule that the value in this range breaks, or undefined. */
export type ValueCheck = (
  json: JsonSource,
  start: number,
  end: number,
) => string | undefined;

const quoteByte = 0x22;
const minusByte = 0x2d;

/** How a server reads times. This depends on its version and on the settings. */
export interface Dialect {
  /** The user has chosen how texts are read. */
  readonly guessesDates: boolean;
  /** An integer for a `DateTime64` counts the column's ticks, and not seconds. */
  readonly readsTicks: boolean;
  /** The type holds the years 0 to 9999, and not only 1900 to 2299. */
  readonly hasWideDate32: boolean;
  readonly hasWideDateTime64: boolean;
}

/** The first and the last day of a type. */
type Days = readonly [first: string, last: string];

const narrowDays: Days = ["1900-01-01", "2299-12-31"];
const wideDays: Days = ["0000-01-01", "9999-12-31"];
const daySeconds = 86_400;

/** Undefined if the type needs no check. With `ignoresFields`, a tuple takes an object with further fields. */
export function checkOfType(
  type: string,
  dialect: Dialect,
  ignoresFields = false,
): ValueCheck | undefined {
  const [, name = "", inner = ""] = /^(\w+)(?:\((.*)\))?$/s.exec(type) ?? [];
  const [, unsigned, bits] = /^(U?)Int(\d+)$/.exec(name) ?? [];
  if (bits) return integerCheck(BigInt(bits), !unsigned);
  const lastArgument = inner.replace(/^[^,]*, /, "");
  const checkOf = (part: string) => checkOfType(part, dialect, ignoresFields);
  switch (name) {
    case "Nullable":
    case "LowCardinality":
      return checkOf(inner);
    case "SimpleAggregateFunction":
      return checkOf(lastArgument);
    case "Array":
      return checkOfParts(checkOf(inner));
    case "Map":
      return checkOfParts(checkOf(lastArgument));
    case "Tuple":
      return tupleCheck(inner, checkOf, !ignoresFields);
    case "Nested":
      return checkOf(`Array(Tuple(${inner}))`);
    case "Float32":
      return float32Check;
    case "Date":
      return timeCheck(["1970-01-01", "2149-06-06"], daySeconds, dialect);
    case "Date32": {
      const days = dialect.hasWideDate32 ? wideDays : narrowDays;
      return timeCheck(days, daySeconds, dialect);
    }
    case "DateTime":
      return timeCheck(["1970-01-01", "2106-02-06"], 1, dialect);
    case "DateTime64": {
      const digits = parseInt(inner);
      const days: Days = digits === 9
        ? ["1900-01-01", "2262-04-10"]
        : dialect.hasWideDateTime64 && digits < 8
        ? wideDays
        : narrowDays;
      return timeCheck(
        days,
        dialect.readsTicks ? 1 / 10 ** digits : 1,
        dialect,
      );
    }
    default:
      return undefined;
  }
}

/** A check that returns a text for a value with too many digits. Undefined if the type keeps all. */
export function roundingOfType(type: string): ValueCheck | undefined {
  const [, name = "", inner = ""] = /^(\w+)(?:\((.*)\))?$/s.exec(type) ?? [];
  const lastArgument = inner.replace(/^[^,]*, /, "");
  const checkOf =
    ({ exactBytes, rounds }: precision.Precision): ValueCheck =>
    ({ bytes }, start, end) =>
      end - start > exactBytes && rounds(bytes, start, end)
        ? "is rounded"
        : undefined;
  switch (name) {
    case "Nullable":
    case "LowCardinality":
      return roundingOfType(inner);
    case "SimpleAggregateFunction":
      return roundingOfType(lastArgument);
    case "Array":
      return checkOfParts(roundingOfType(inner));
    case "Map":
      return checkOfParts(roundingOfType(lastArgument));
    case "Tuple":
      return tupleCheck(inner, roundingOfType, false);
    case "Decimal":
      return checkOf(precision.decimals(Number(lastArgument)));
    case "Float32":
      return checkOf(precision.float32);
    case "Float64":
      return checkOf(precision.float64);
    case "Date":
    case "Date32":
      return checkOf(precision.days);
    case "DateTime":
    case "DateTime64":
      return checkOf(
        precision.seconds(parseInt(inner) || 0, "1718000000".length),
      );
    default:
      return undefined;
  }
}

function checkOfParts(check: ValueCheck | undefined): ValueCheck | undefined {
  if (check === undefined) return undefined;
  const parts = new JsonParts();
  return (json, start, end) => {
    scanJson(json.view, start, end, parts);
    for (let at = 0; at < parts.count; at++) {
      const rule = check(json, parts.valueStarts[at]!, parts.valueEnds[at]!);
      if (rule !== undefined) return rule;
    }
    return undefined;
  };
}

function integerCheck(bits: bigint, isSigned: boolean): ValueCheck {
  const min = isSigned ? -(1n << bits - 1n) : 0n;
  const max = (1n << (isSigned ? bits - 1n : bits)) - 1n;
  const maxText = `${max}`;
  return ({ bytes }, start, end) => {
    const first = bytes[start];
    if (first !== quoteByte && (isSigned || first !== minusByte)) {
      // JSON has no leading zeros, so the digits show the size.
      const from = first === minusByte ? start + 1 : start;
      if (end - from < maxText.length) return undefined;
      if (end - from === maxText.length && compare(bytes, from, maxText) <= 0) {
        return undefined;
      }
    }
    const digits = /^"?([+-]?\d+)(\.0*)?"?$/.exec(textIn(bytes, start, end));
    const value = digits
      ? BigInt(digits[1]!)
      : Number(textIn(bytes, start, end));
    return value < min || value > max ? `must be ${min} to ${max}` : undefined;
  };
}

function float32Check(
  { bytes }: JsonSource,
  start: number,
  end: number,
): string | undefined {
  // The largest Float32 has 39 digits, so a shorter number needs an exponent to be too large.
  let mayBeLarge = end - start >= 39;
  for (let at = start; at < end; at++) {
    mayBeLarge ||= (bytes[at]! | 0x20) === 0x65;
  }
  if (!mayBeLarge) return undefined;
  const value = Number(textIn(bytes, start, end).replaceAll('"', ""));
  return Math.abs(Math.fround(value)) === Infinity
    ? "must be -3.4e38 to 3.4e38"
    : undefined;
}

/** `unit` is the seconds that the server takes the integer 1 for. */
function timeCheck(
  [first, last]: Days,
  unit: number,
  { guessesDates }: Dialect,
): ValueCheck {
  const min = Date.parse(first) / 1_000;
  const max = Date.parse(last) / 1_000 + daySeconds;
  // Today's time in a coarser unit than the ticks would become a day in early 1970.
  const ticksMin = unit < 1 ? 100 * daySeconds : 0;
  const units = unit < 1
    ? `1/${Math.round(1 / unit)} seconds`
    : unit > 1
    ? "days"
    : "seconds";
  const dayRule = `must be a day of the calendar from ${first} to ${last}`;
  const numberRule = `must count ${units} since 1970, up to ${last}`;
  return ({ bytes }, start, end) => {
    if (bytes[start] !== quoteByte) {
      const value = numberIn(bytes, start, end);
      const seconds = Number.isInteger(value) ? value * unit : value;
      const isWrong = seconds < min || seconds >= max ||
        seconds > 0 && seconds < ticksMin;
      return isWrong ? numberRule : undefined;
    }
    const at = start + 1;
    if (
      end - start >= 12 && bytes[at + 4] === minusByte &&
      bytes[at + 7] === minusByte
    ) {
      const isInRange = compare(bytes, at, first) >= 0 &&
        compare(bytes, at, last) <= 0;
      return isInRange && isDay(bytes, at) ? undefined : dayRule;
    }
    const text = textIn(bytes, at, end - 1);
    // The server knows the unit of a timestamp in a text by its length.
    const seconds = /^(\d{9,10})(\.\d+|(\d{3})*)$/.exec(text)?.[1];
    if (seconds) return Number(seconds) < max ? undefined : dayRule;
    if (!/\d/.test(text)) return undefined;
    const year = /(?<![\d+])\d{4}/.exec(text)?.[0];
    if (year && (year < first.slice(0, 4) || year > last.slice(0, 4))) {
      return dayRule;
    }
    return guessesDates || year && !hasTwoReadings(text)
      ? undefined
      : 'must begin with the year, as in "2024-06-10", unless "settings" has date_time_input_format';
  };
}

/** NaN for a value that is no number. */
function numberIn(bytes: Uint8Array, start: number, end: number): number {
  let value = 0;
  for (let at = start; at < end; at++) {
    const digit = bytes[at]! - 0x30;
    if (digit < 0 || digit > 9) return Number(textIn(bytes, start, end));
    value = value * 10 + digit;
  }
  return value;
}

/** 06/10/2024 is in June or in October. With dots, the day is always first. */
function hasTwoReadings(text: string): boolean {
  const [, a, b] = /^(\d\d?)\\?[/-](\d\d?)\\?[/-]/.exec(text)?.map(Number) ??
    [];
  return a !== b && a! <= 12 && b! <= 12;
}

const monthDays = [0, 31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

/** True if the calendar has the day YYYY-MM-DD at this position. */
function isDay(bytes: Uint8Array, at: number): boolean {
  const month = twoDigits(bytes, at + 5), day = twoDigits(bytes, at + 8);
  if (month !== 2 || day !== 29) {
    return day >= 1 && day <= (monthDays[month] ?? 0);
  }
  return (twoDigits(bytes, at + 2) || twoDigits(bytes, at)) % 4 === 0;
}

function twoDigits(bytes: Uint8Array, at: number): number {
  return (bytes[at]! - 0x30) * 10 + bytes[at + 1]! - 0x30;
}

/** Compares the bytes at this position with an ASCII text. */
function compare(bytes: Uint8Array, at: number, text: string): number {
  for (let i = 0; i < text.length; i++) {
    const difference = bytes[at + i]! - text.charCodeAt(i);
    if (difference !== 0) return difference;
  }
  return 0;
}
