/** Reads the time of an event, as whole seconds since 1970. No window is shorter. */
import { decimalOf } from "./decimal.ts";
import type { WindowOptions } from "./options.ts";

/** Captures the day with the hour and the minute, the second, and the offset. A day alone has neither. */
const spelling =
  /^\s*(\d{4}(?:-\d\d-\d\d|\d{4})(?:[T ]\d\d:?\d\d)?)(?:(?<=\d[T ].{4,5})(?::?([0-5]\d|60)(?:[.,]\d+)?)? ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d){0,2})?)?\s*$/i;
/** Its parts have fixed places, so it is read without new strings. */
const usualSpelling =
  /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d:[0-5]\d(?:\.\d+)?(?:Z|\+00:00)$/;
const unitDigits = { s: 0, ms: 3, us: 6, ns: 9 };
/** Each database has the borders of the windows in these years. */
const firstSecond = Date.UTC(1001, 0) / 1_000;
const endSecond = Date.UTC(9999, 0) / 1_000;

/** The start of each minute, by its text or by its digits. */
type Minutes = Map<string | number, number>;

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
  const minutes: Minutes = new Map();
  const secondsIn = (text: string): number => {
    const number = unit && decimalOf(text);
    if (number) {
      const { units, scale } = number;
      const second = 10n ** BigInt(scale + unitDigits[unit]);
      return Number(units / second) - (units % second < 0n ? 1 : 0);
    }
    if (!usualSpelling.test(text)) return spelledSeconds(text, zone, minutes);
    const minute = digitsIn(text, 0, 16);
    let start = minutes.get(minute);
    if (start === undefined) {
      minutes.set(minute, start = minuteStart(text.slice(0, 16), "Z", zone));
    }
    return start + digitsIn(text, 17, 19);
  };
  return (text) => {
    const seconds = secondsIn(text);
    return seconds >= firstSecond && seconds < endSecond ? seconds : undefined;
  };
}

function spelledSeconds(text: string, zone: string, minutes: Minutes): number {
  const [, minute, second = 0, offset = ""] = spelling.exec(text) ?? [];
  if (minute === undefined) return NaN;
  const start = () => minuteStart(minute, offset, zone);
  return minutes.getOrInsertComputed(minute + offset, start) + Number(second);
}

/** The number that the digits of a range make. It skips other characters. */
function digitsIn(text: string, start: number, end: number): number {
  let number = 0;
  for (let at = start; at < end; at++) {
    const digit = text.charCodeAt(at) - 0x30;
    if (digit >>> 0 <= 9) number = 10 * number + digit;
  }
  return number;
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
