/**
 * The functions and operators of expressions for times and durations. They replace those of the library, which guesses
 * the form of a text, keeps only milliseconds, and depends on the machine's zone.
 *
 * For `timestamp("2026-07-31 23:00:00.123456").getDate("Europe/Berlin")`:
 * 1. The text has no zone, so it is in UTC.
 * 2. The cached formatter of the zone prints "GMT+02:00" for this time.
 * 3. The time plus this offset is 1 August, 01:00 in UTC. So the result is 1.
 */
import type { Environment } from "@marcbachmann/cel-js/evaluator";
import { messageOf } from "../../../base/errors.ts";
import { replacedPrefix } from "./expression_library.ts";
import {
  Duration,
  nanosPerMs,
  nanosPerSecond,
  secondsTime,
  textDuration,
  textTime,
  Timestamp,
} from "./time_values.ts";

/** Cached formatters of time zones, with room for all zones of the world. When there are more, all are removed. */
export const cachedZonesMax = 640;

/** The names of the types in CEL. */
export const timestampType = "Timestamp";
const durationType = "Duration";

/** The names of the replaced functions. */
export const timeFunctionNames: readonly string[] = ["timestamp", "duration"];

const dayMs = 86_400_000;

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
  getMilliseconds: (time) => time.getUTCMilliseconds(),
};

/** The getters of a duration give its whole length in their unit. */
const getterNanos = {
  getHours: 3_600n * nanosPerSecond,
  getMinutes: 60n * nanosPerSecond,
  getSeconds: nanosPerSecond,
  getMilliseconds: nanosPerMs,
};

type TimeValue = Timestamp | Duration;

const comparisons: Record<string, (a: TimeValue, b: TimeValue) => boolean> = {
  "==": (a, b) => a.nanos === b.nanos,
  "<": (a, b) => a.nanos < b.nanos,
  "<=": (a, b) => a.nanos <= b.nanos,
  ">": (a, b) => a.nanos > b.nanos,
  ">=": (a, b) => a.nanos >= b.nanos,
};

export function registerTimes(environment: Environment): void {
  environment
    .registerType(timestampType, Timestamp)
    .registerType(durationType, Duration);
  for (const [signature, call] of [...conversions(), ...getters()]) {
    environment.registerFunction(signature, call, { async: false });
  }
  for (const [signature, call] of operators()) {
    environment.registerOperator(signature, call);
  }
  // It replaces the constant that names the types, as in `type(x) == google.protobuf.Duration`.
  const types = environment.evaluate(`{
    "Timestamp": type(${replacedPrefix}timestamp(0)),
    "Duration": type(${replacedPrefix}duration("0s"))
  }`);
  environment.registerConstant(
    `${replacedPrefix}google`,
    "map<string, map<string, type>>",
    { protobuf: types },
  );
}

// deno-lint-ignore no-explicit-any -- the library calls it with values of the types that it states
type Overload = [signature: string, call: (...args: any[]) => unknown];

function conversions(): Overload[] {
  const timestamp = `${replacedPrefix}timestamp`;
  const duration = `${replacedPrefix}duration`;
  return [
    [`${timestamp}(string): ${timestampType}`, textTime],
    [`${timestamp}(int): ${timestampType}`, secondsTime],
    [`${timestamp}(double): ${timestampType}`, secondsTime],
    [`${timestamp}(${timestampType}): ${timestampType}`, (time) => time],
    [`${duration}(string): ${durationType}`, textDuration],
    [`${duration}(${durationType}): ${durationType}`, (time) => time],
    [`int(${timestampType}): int`, ({ ms }) => BigInt(Math.floor(ms / 1_000))],
    [`string(${timestampType}): string`, String],
    [`string(${durationType}): string`, String],
  ];
}

function* getters(): Iterable<Overload> {
  for (const [name, get] of Object.entries(utcGetters)) {
    yield [
      `${timestampType}.${name}(): int`,
      ({ ms }: Timestamp) => BigInt(get(new Date(ms))),
    ];
    yield [
      `${timestampType}.${name}(string): int`,
      ({ ms }: Timestamp, zone: string) => BigInt(get(shifted(ms, zone))),
    ];
  }
  for (const [name, unit] of Object.entries(getterNanos)) {
    yield [`${durationType}.${name}(): int`, ({ nanos }) => nanos / unit];
  }
}

function* operators(): Iterable<Overload> {
  const time = timestampType;
  const span = durationType;
  for (const [operator, compare] of Object.entries(comparisons)) {
    yield [`${time} ${operator} ${time}`, compare];
    yield [`${span} ${operator} ${span}`, compare];
  }
  const sum = (a: TimeValue, b: TimeValue): bigint => a.nanos + b.nanos;
  const gap = (a: TimeValue, b: TimeValue): bigint => a.nanos - b.nanos;
  yield [`${time} + ${span}: ${time}`, (a, b) => new Timestamp(sum(a, b))];
  yield [`${span} + ${time}: ${time}`, (a, b) => new Timestamp(sum(a, b))];
  yield [`${span} + ${span}: ${span}`, (a, b) => new Duration(sum(a, b))];
  yield [`${time} - ${span}: ${time}`, (a, b) => new Timestamp(gap(a, b))];
  yield [`${time} - ${time}: ${span}`, (a, b) => new Duration(gap(a, b))];
  yield [`${span} - ${span}: ${span}`, (a, b) => new Duration(gap(a, b))];
}

/** The reason why the function `name` fails on this literal, if it reads a time, a duration or a zone. */
export function timeLiteralFault(
  name: string,
  literal: string,
): string | undefined {
  try {
    if (name === "timestamp") textTime(literal);
    else if (name === "duration") textDuration(literal);
    else if (Object.hasOwn(utcGetters, name)) formatterOf(literal);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

/** The date whose parts in UTC are those of the time in the zone. */
function shifted(ms: number, zone: string): Date {
  const text = formatterOf(zone).format(ms);
  // The offset can be missing if it is 0. Old offsets have seconds.
  const [, sign, hours = 0, minutes = 0, seconds = 0] =
    /GMT(?:([+-])(\d+):(\d+)(?::(\d+))?)?$/.exec(text)!;
  const offset = Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds);
  return new Date(ms + (sign === "-" ? -offset : offset) * 1000);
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
