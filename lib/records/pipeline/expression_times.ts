/**
 * Functions for times that replace those of the library. Its `timestamp()` refuses microseconds with an offset.
 * Its getters make a formatter for each call, and parse the formatter's text in the machine's zone.
 *
 * For `timestamp("2026-07-31T23:00:00.123456+00:00").getDate("Europe/Berlin")`:
 * 1. The fraction is cut to `.123`, because a Date has only milliseconds.
 * 2. The cached formatter of the zone prints "GMT+02:00" for this time.
 * 3. The time plus this offset is 1 August, 01:00 in UTC. So the result is 1.
 */
import { EvaluationError } from "@marcbachmann/cel-js";
import type { Duration } from "@marcbachmann/cel-js/evaluator";
import { cachedZonesMax } from "../limits.ts";
import { dateMsMax, dateMsMin } from "./timestamp_date.ts";

/** The names of the types in CEL. */
export const timestampType = "google.protobuf.Timestamp";
export const durationType = "google.protobuf.Duration";

const dayMs = 86_400_000;
/** The lengths of the texts that `timestamp()` reads, after a long fraction is cut. */
const timeCharsMin = 20;
const timeCharsMax = 30;
/** Python writes a time without a zone so if its fraction is 0. */
const wholeSeconds = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d$/;

const utcGetters: Readonly<Record<string, (time: Date) => number>> = {
  getFullYear: (time) => time.getUTCFullYear(),
  getMonth: (time) => time.getUTCMonth(),
  getDate: (time) => time.getUTCDate(),
  getDayOfMonth: (time) => time.getUTCDate() - 1,
  getDayOfWeek: (time) => time.getUTCDay(),
  getDayOfYear: (time) =>
    (time.getTime() - new Date(time).setUTCMonth(0, 1)) / dayMs,
  getHours: (time) => time.getUTCHours(),
  getMinutes: (time) => time.getUTCMinutes(),
  getSeconds: (time) => time.getUTCSeconds(),
};

/** A duration has getters of the same names, so they are replaced too. */
const unitSeconds = { getHours: 3_600n, getMinutes: 60n, getSeconds: 1n };

/** The names of the replaced functions. */
export const timeFunctionNames: readonly string[] = [
  "timestamp",
  ...Object.keys(utcGetters),
];

// deno-lint-ignore no-explicit-any -- the library calls it with values of the types that it states
type Overload = [signature: string, call: (...args: any[]) => unknown];

/** The functions, with `prefix` before each name. */
export function timeFunctions(prefix: string): Overload[] {
  const overloads: Overload[] = [
    [`${prefix}timestamp(string): ${timestampType}`, textDate],
    [`${prefix}timestamp(int): ${timestampType}`, wholeSecondsDate],
    [`${prefix}timestamp(double): ${timestampType}`, secondsDate],
    [`${prefix}timestamp(${timestampType}): ${timestampType}`, (time) => time],
  ];
  for (const [name, get] of Object.entries(utcGetters)) {
    const method = `${timestampType}.${prefix}${name}`;
    const inUtc = (time: Date): bigint => BigInt(get(time));
    const inZone = (time: Date, zone: string): bigint =>
      // Only this getter takes an empty zone for UTC. Pipelines can rely on that result.
      inUtc(
        zone === "" && name === "getDayOfYear" ? time : shifted(time, zone),
      );
    overloads.push([`${method}(): int`, inUtc]);
    overloads.push([`${method}(string): int`, inZone]);
  }
  for (const [name, seconds] of Object.entries(unitSeconds)) {
    overloads.push([
      `${durationType}.${prefix}${name}(): int`,
      (duration: Duration) => duration.seconds / seconds,
    ]);
  }
  return overloads;
}

function textDate(text: string): Date {
  const short = text.length > timeCharsMax
    ? text.replace(/(:\d\d\.\d{3})\d+/, "$1")
    : text;
  const isLongEnough = short.length >= timeCharsMin || wholeSeconds.test(short);
  if (isLongEnough && short.length <= timeCharsMax) {
    const date = new Date(short);
    if (isInRange(date)) return date;
  }
  throw new EvaluationError("timestamp() requires a string in ISO 8601 format");
}

function wholeSecondsDate(seconds: bigint): Date {
  const date = new Date(Number(seconds) * 1000);
  if (isInRange(date)) return date;
  throw new EvaluationError(
    "timestamp() requires a valid integer unix timestamp",
  );
}

/** Converts seconds since the epoch, as in JSON, to a date. */
function secondsDate(seconds: number): Date {
  const date = new Date(seconds * 1000);
  if (isInRange(date)) return date;
  throw new Error("timestamp out of range");
}

function isInRange(date: Date): boolean {
  return date.getTime() >= dateMsMin && date.getTime() <= dateMsMax;
}

/** The date whose parts in UTC are those of `time` in the zone. */
function shifted(time: Date, zone: string): Date {
  const text = formatterOf(zone).format(time);
  // The offset can be missing if it is 0. Old offsets have seconds.
  const [, sign, hours = 0, minutes = 0, seconds = 0] =
    /GMT(?:([+-])(\d+):(\d+)(?::(\d+))?)?$/.exec(text)!;
  const offset = Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds);
  return new Date(time.getTime() + (sign === "-" ? -offset : offset) * 1000);
}

const formatters = new Map<string, Intl.DateTimeFormat>();

/** Throws for an unknown zone. */
function formatterOf(timeZone: string): Intl.DateTimeFormat {
  const cached = formatters.get(timeZone);
  if (cached) return cached;
  const formatter = new Intl.DateTimeFormat("en-US", {
    timeZone,
    timeZoneName: "longOffset",
  });
  if (formatters.size >= cachedZonesMax) formatters.clear();
  formatters.set(timeZone, formatter);
  return formatter;
}
