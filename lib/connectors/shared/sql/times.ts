/**
 * Keeps PostgreSQL from storing another date or time than a record means.
 *
 *   value                           column      result
 *   "03/04/2026"                    any         refused, because the server would guess the month
 *   1767220101                      any         refused, because the server reads 176722-01-01
 *   "2026-04-03T10:00:00+02:00"     timestamp   "2026-04-03T08:00:00", because the server would drop the offset
 *   "2026-04-03 10:00 CEST"         timestamp   refused, for the same reason
 *   90000000                        interval    refused, because the server would guess the unit
 */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { optionText } from "../../../base/option_words.ts";
import { isRawJSON } from "../../../core/records/field.ts";
import type { Column } from "./table.ts";

const char = { quote: 34, plus: 43, minus: 45, zero: 48, colon: 58, Z: 90 };
/** `20260131` and `134500` are ISO 8601. More digits are a Unix time. */
const unixTime = /^\s*[+-]?\d{9,}(\.\d*)?\s*$/;
const bareNumber = /^\s*[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?\s*$/i;
/** As Unix times, these numbers would be in August 1970. */
const compactDay = /^(19|20)\d\d(0[1-9]|1[012])(0[1-9]|[12]\d|3[01])$/;
/** A date of three numbers that does not begin with four digits. */
const shortDate =
  /(?<![\d:.+/-])(\d\d?)[-/. ]+(\d\d?)[-/. ]+(\d{4}|\d\d?)(?![\d:])/g;
const isoWithOffset =
  /^\s*(\d{4}-\d\d-\d\d[T ])?(\d\d:\d\d)(:\d\d(?:\.\d+)?)? ?([+-]\d\d(?::?\d\d)?)\s*$/i;
/** Captures what follows the time of day. */
const afterClock = /(?:\d:\d\d(?::\d\d)?|\dT\d{4,6})(?:\.\d+)?(.*)/is;
/** The parts after a time of day that name no other zone than UTC. */
const harmless =
  /[+-]0[0:]*(?![\d:])|(?<![a-z/])(z|utc?|gmt|[ap]m|bc|ad)\b|\s\d{4}\b|\(Coordinated Universal Time\)/gi;

/** True if the JSON needs no `exactTime`: it starts as `"2026-` or `"13:` does, and loses no offset. */
export function isPlainTime(
  column: Column,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  if (bytes[start] !== char.quote || end - start < 7) return false;
  const isDate = bytes[start + 5] === char.minus &&
    bytes[start + 2]! >= char.zero && bytes[start + 3]! >= char.zero;
  if (!isDate && bytes[start + 3] !== char.colon) return false;
  if (!column.dropsOffset) return true;
  const last = bytes[end - 2]!;
  if (last < char.zero || last > char.colon) return last === char.Z;
  // An offset is at most as long as +05:21:10.
  const first = Math.max(end - 10, start + (isDate ? 9 : 4));
  let isZero = true;
  for (let at = end - 2; at >= first; at--) {
    const byte = bytes[at];
    if (byte === char.plus || byte === char.minus) return isZero;
    isZero &&= byte === char.zero || byte === char.colon;
  }
  return true;
}

/** The value to send to a column of dates or times. Throws InvalidArgument if the server would misread it. */
export function exactTime(column: Column, value: unknown): unknown {
  if (Array.isArray(value)) return value.map((each) => exactTime(column, each));
  if (column.needsUnit) return withUnit(column, value);
  const refusal = (found: string, step: string) =>
    new ConveyorError(
      Code.InvalidArgument,
      `The value for column ${
        quote(column.name)
      } (${column.type}) must be a text such as "2026-01-31T13:45:00Z", found ${found}. ${step}`,
    );
  if (isUnixTime(value)) {
    throw refusal(
      `the number ${JSON.stringify(value).slice(0, 40)}`,
      "Convert it in a function: new Date(seconds * 1000).toISOString()",
    );
  }
  if (typeof value !== "string") return value;
  if (hasTwoReadings(value)) {
    throw refusal(
      `${quote(value)}, which does not show its day and month`,
      `Give the column a format, such as { type: date, format: "%d/%m/%Y" }, in the source's ${
        optionText("source", "types")
      }`,
    );
  }
  if (!column.dropsOffset || !namesZone(value)) return value;
  const utc = inUtc(value);
  if (utc !== undefined) return utc;
  throw refusal(
    `${quote(value)}, whose time zone the column would drop`,
    "Convert it in a function, or give the column a type with a zone",
  );
}

/** The minute in UTC, for one such as 2026-01-31T13:45 and an offset such as +02 or -0530. Undefined if there is none. */
export function utcMinute(local: string, offset: string): string | undefined {
  const minutes = offset.length > 3 ? offset.slice(-2) : "00";
  const utc = new Date(`${local}${offset.slice(0, 3)}:${minutes}`).toJSON();
  const exists = new Date(`${local}Z`).toJSON()?.startsWith(local);
  return exists ? utc?.slice(0, local.length) : undefined;
}

/** Zero is the same in each unit. */
function withUnit({ name, type }: Column, value: unknown): unknown {
  const text = typeof value === "string" ? value : JSON.stringify(value);
  if (!bareNumber.test(text) || Number(text) === 0) return value;
  throw new ConveyorError(
    Code.InvalidArgument,
    `The value for column ${
      quote(name)
    } (${type}) must have a unit, as in "90 seconds", found ${
      quote(text)
    }. Add the unit in a function`,
  );
}

function isUnixTime(value: unknown): boolean {
  return typeof value === "string"
    ? unixTime.test(value)
    : typeof value === "number"
    ? !compactDay.test(`${value}`)
    : isRawJSON(value);
}

/** A year of two digits can also be the first number. */
function hasTwoReadings(text: string): boolean {
  return text.matchAll(shortDate).some(([, first, second, year]) =>
    +second! <= 12 &&
    (year!.length < 4 || +first! <= 12 && +first! !== +second!)
  );
}

function namesZone(text: string): boolean {
  const rest = afterClock.exec(text)?.[1] ?? "";
  return /[a-z]|[+-]\d/i.test(rest.replace(harmless, ""));
}

function inUtc(text: string): string | undefined {
  const [, day, clock, seconds = "", offset] = isoWithOffset.exec(text) ?? [];
  const local = `${day?.slice(0, -1) ?? "2000-01-01"}T${clock}`;
  const utc = offset && utcMinute(local, offset);
  return utc && (day ? utc : utc.slice(-clock!.length)) + seconds;
}
