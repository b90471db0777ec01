/** Times as text: durations such as `5s` and `200ms`, and timestamps in RFC 3339. */
import type { Duration, Timestamp } from "./messages/google.ts";

const nanosOf: { readonly [unit: string]: bigint } = {
  ns: 1n,
  us: 1_000n,
  ms: 1_000_000n,
  s: 1_000_000_000n,
  m: 60_000_000_000n,
  h: 3_600_000_000_000n,
  d: 86_400_000_000_000n,
};
const second = 1_000_000_000n;
const secondsMax = 315_576_000_000n;
/** First second of the year 0, and last second of the year 9999. */
const yearMin = -62_167_219_200n;
const yearMax = 253_402_300_799n;

/** The rule for a duration, for errors. */
export const durationRule =
  'must be a time with its unit, such as "5s", "200ms", "2m", "1h" or "7d"';

/** The sign, the whole part, the fraction and the unit of a duration. */
export const durationPattern: RegExp =
  /^(-?)(\d{1,15})(?:\.(\d{1,9}))?(ns|us|ms|s|m|h|d)$/;

/** Parses a duration. Undefined if it is invalid. */
export function readDuration(text: string): Duration | undefined {
  const [, sign, whole, rest = "", unit] = durationPattern.exec(text) ?? [];
  if (whole === undefined) return undefined;
  const scaled = BigInt(whole + rest) * nanosOf[unit!]!;
  const parts = 10n ** BigInt(rest.length);
  // The rest is less than a nanosecond.
  if (scaled % parts !== 0n) return undefined;
  const nanos = (sign === "-" ? -scaled : scaled) / parts;
  const seconds = nanos / second;
  if (seconds > secondsMax || seconds < -secondsMax) return undefined;
  return { seconds, nanos: Number(nanos % second) };
}

/**
 * Formats a duration: in ms if it is less than a second and has no fraction of a ms, else in
 * seconds.
 */
export function writeDuration({ seconds, nanos }: Duration): string {
  if (seconds === 0n && nanos !== 0 && nanos % 1_000_000 === 0) {
    return `${nanos / 1_000_000}ms`;
  }
  const total = seconds * second + BigInt(nanos);
  const size = total < 0n ? -total : total;
  return `${total < 0n ? "-" : ""}${size / second}${fraction(size % second)}s`;
}

/**
 * Formats a timestamp: `2026-11-30T13:45:49.25Z`. A record may claim a year without four digits:
 * its timestamp is written as seconds since 1970, `@253402300800`.
 */
export function writeTimestamp({ seconds, nanos }: Timestamp): string {
  const rest = fraction(BigInt(nanos));
  if (seconds < yearMin || seconds > yearMax) return `@${seconds}${rest}`;
  const whole = new Date(Number(seconds) * 1_000).toISOString().slice(0, 19);
  return `${whole}${rest}Z`;
}

/** Parses a timestamp with its time zone. Undefined if it is invalid. */
export function readTimestamp(text: string): Timestamp | undefined {
  const [, whole, rest = "", zone] =
    /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)$/
      .exec(text) ?? [];
  const ms = Date.parse(`${whole}${zone}`);
  if (whole === undefined || Number.isNaN(ms)) return undefined;
  // `Date` reads February 31 as a day in March.
  const local = new Date(Date.parse(`${whole}Z`)).toISOString().slice(0, 19);
  if (local !== whole) return undefined;
  return { seconds: BigInt(ms) / 1_000n, nanos: Number(rest.padEnd(9, "0")) };
}

function fraction(nanos: bigint): string {
  return nanos === 0n
    ? ""
    : `.${`${nanos}`.padStart(9, "0")}`.replace(/0+$/, "");
}
