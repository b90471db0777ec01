/** Reads the time of an event, as whole seconds since 1970. No window is shorter. */
import { timeIn } from "../../column_types/time_text.ts";
import { decimalOf } from "./decimal.ts";
import type { WindowOptions } from "./options.ts";

/** Captures the day with the hour and the minute, the second, and the offset. A day alone has neither. */
const spelling =
  /^\s*(\d{4}(?:-\d\d-\d\d|\d{4})(?:[T ]\d\d:?\d\d)?)(?:(?<=\d[T ].{4,5})(?::?([0-5]\d|60)(?:[.,]\d+)?)? ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d){0,2})?)?\s*$/i;
const unitDigits = { s: 0, ms: 3, us: 6, ns: 9 };
/** Each database has the borders of the windows in these years. */
const firstSecond = Date.UTC(1001, 0) / 1_000;
const endSecond = Date.UTC(9999, 0) / 1_000;

export function timeRule({ unit }: WindowOptions): string {
  const number = unit
    ? `or a number of ${unit} since 1970`
    : 'or a number with "window.unit"';
  return `must be a time such as "2026-01-31T13:45:00Z" ${number}, in the years 1001 to 9998`;
}

/** The reader gives undefined for a text that breaks `timeRule`. It remembers each minute, so it serves one batch. */
export function timeReader(
  { unit, zone }: Pick<WindowOptions, "unit" | "zone">,
): (text: string) => number | undefined {
  const minutes = new Map<string, number>();
  const secondsIn = (text: string): number => {
    const number = unit && decimalOf(text);
    if (number) {
      const { units, scale } = number;
      const second = 10n ** BigInt(scale + unitDigits[unit]);
      return Number(units / second) - (units % second < 0n ? 1 : 0);
    }
    const [, minute, second = 0, offset = ""] = spelling.exec(text) ?? [];
    if (minute === undefined) return NaN;
    const start = () => minuteStart(minute, offset, zone);
    return minutes.getOrInsertComputed(minute + offset, start) + Number(second);
  };
  return (text) => ifInRange(secondsIn(text));
}

/** Reads the usual time in place: `2026-01-31T13:45:00.5Z`. Undefined for any other. */
export function utcTime(
  bytes: Uint8Array,
  start: number,
  end: number,
): number | undefined {
  const isUtc = bytes[end - 1] === 0x5a && end - start >= 20;
  if (!isUtc || !timeIn(bytes, start, end)) return undefined;
  const pair = (at: number) =>
    10 * (bytes[start + at]! & 15) + (bytes[start + at + 1]! & 15);
  // `Date.UTC` takes the year 26 for 1926.
  if (pair(0) === 0) return undefined;
  const dayMs = Date.UTC(100 * pair(0) + pair(2), pair(5) - 1, pair(8));
  return ifInRange(dayMs / 1_000 + 3_600 * pair(11) + 60 * pair(14) + pair(17));
}

function ifInRange(seconds: number): number | undefined {
  return seconds >= firstSecond && seconds < endSecond ? seconds : undefined;
}

/** NaN if the calendar has no such minute. */
function minuteStart(minute: string, offset: string, zone: string): number {
  try {
    const local = Temporal.PlainDateTime.from(minute);
    const time = offset
      ? Temporal.Instant.from(`${local}${offset.replace(/^[a-z]+/i, "Z")}`)
      // As in PostgreSQL, a local time that occurs twice is the later one.
      : local.toZonedDateTime(zone, { disambiguation: "later" });
    return time.epochMilliseconds / 1_000;
  } catch (error) {
    if (error instanceof RangeError) return NaN;
    throw error;
  }
}
