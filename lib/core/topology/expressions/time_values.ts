/**
 * The times and durations of expressions, in nanoseconds. The CEL library's own have only milliseconds.
 * Temporal does not serve as the parser: it reads many forms beside RFC 3339, and takes several times as long.
 */
import { WireReader } from "../../../../proto/wire.ts";

export const nanosPerMs = 1_000_000n;
export const nanosPerSecond = 1_000_000_000n;

/** The years 1 to 9999, as in google.protobuf.Timestamp. */
const nanosMin = -62_135_596_800n * nanosPerSecond;
const nanosEnd = 253_402_300_800n * nanosPerSecond;

export class Timestamp {
  /** Since 1970. */
  readonly nanos: bigint;

  constructor(nanos: bigint) {
    if (nanos < nanosMin || nanos >= nanosEnd) {
      throw new RangeError("a time is outside the years 1 to 9999");
    }
    this.nanos = nanos;
  }

  /** Since 1970, rounded down. */
  get ms(): number {
    return Number((this.nanos - nanosMin) / nanosPerMs + nanosMin / nanosPerMs);
  }

  /** The fraction has 0, 3, 6 or 9 digits. */
  toString(): string {
    const seconds = new Date(this.ms).toISOString().slice(0, -".000Z".length);
    const digits = fractionOf(this.nanos - nanosMin).replace(/(000)+$/, "");
    return `${seconds}${digits && "."}${digits}Z`;
  }
}

export class Duration {
  readonly nanos: bigint;

  constructor(nanos: bigint) {
    this.nanos = nanos;
  }

  toString(): string {
    if (this.nanos < 0n) return `-${new Duration(-this.nanos)}`;
    const digits = fractionOf(this.nanos).replace(/0+$/, "");
    return `${this.nanos / nanosPerSecond}${digits && "."}${digits}s`;
  }
}

function fractionOf(nanos: bigint): string {
  return `${nanos % nanosPerSecond}`.padStart(9, "0");
}

const timeForm =
  /^\d{4}-\d\d-\d\d[Tt ](?:[01]\d|2[0-3]):[0-5]\d(?::[0-5]\d(?:\.\d+)?)?(?:[Zz]| ?[+-](?:[01]\d|2[0-3])(?::?[0-5]\d)?)?$/;
const minutesEnd = "2026-06-01T08:00".length;

/** Undefined if `textTime` cannot read the text. */
export function nanosOfText(text: string): bigint | undefined {
  try {
    return timeForm.test(text) ? textTime(text).nanos : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Reads RFC 3339, also without seconds, with a space for the T or before the offset, and with an offset such as +02 or
 * +0200. A time without a zone is in UTC.
 */
export function textTime(text: string): Timestamp {
  if (!timeForm.test(text)) {
    throw new RangeError(
      "timestamp() needs a text such as 2026-06-01T08:00:00Z or 2026-06-01 08:00:00.5+02",
    );
  }
  const hasSeconds = text[minutesEnd] === ":";
  const seconds = dayMsOf(text) / 1_000 + 3_600 * pairAt(text, 11) +
    60 * pairAt(text, 14) + (hasSeconds ? pairAt(text, 17) : 0);
  let nanos = 0;
  let at = hasSeconds ? minutesEnd + ":00".length : minutesEnd;
  if (text[at] === ".") {
    for (let unit = 1e8; isDigit(text, ++at); unit = Math.floor(unit / 10)) {
      nanos += unit * digitAt(text, at);
    }
  }
  if (text[at] === " ") at++;
  const utcSeconds = BigInt(seconds - offsetSeconds(text, at));
  return new Timestamp(utcSeconds * nanosPerSecond + BigInt(nanos));
}

function dayMsOf(text: string): number {
  const year = 100 * pairAt(text, 0) + pairAt(text, 2);
  const month = pairAt(text, 5) - 1;
  const date = new Date(0);
  const ms = date.setUTCFullYear(year, month, pairAt(text, 8));
  // A Date takes 30 February for a day in March.
  if (date.getUTCMonth() === month) return ms;
  throw new RangeError("timestamp() needs a day that the calendar has");
}

/** The zone begins at `at`, if there is one. */
function offsetSeconds(text: string, at: number): number {
  const chars = text.length - at;
  if (chars < "+02".length) return 0;
  const minutes = chars > "+02".length ? pairAt(text, text.length - 2) : 0;
  const seconds = 3_600 * pairAt(text, at + 1) + 60 * minutes;
  return text[at] === "-" ? -seconds : seconds;
}

const zero = "0".charCodeAt(0);

function digitAt(text: string, at: number): number {
  return text.charCodeAt(at) - zero;
}

function isDigit(text: string, at: number): boolean {
  return at < text.length && digitAt(text, at) >= 0 && digitAt(text, at) <= 9;
}

function pairAt(text: string, at: number): number {
  return 10 * digitAt(text, at) + digitAt(text, at + 1);
}

/** Reads seconds since 1970. A double of today's size has no digits beyond microseconds. */
export function secondsTime(given: number | bigint): Timestamp {
  const seconds = Number(given);
  if (!(Math.abs(seconds) < Number(nanosEnd / nanosPerSecond))) {
    throw new RangeError(
      "timestamp() needs seconds since 1970, up to the year 9999. Divide milliseconds by 1000",
    );
  }
  const whole = Math.floor(seconds);
  const nanos = 1_000 * Math.round((seconds - whole) * 1e6);
  return new Timestamp(BigInt(whole) * nanosPerSecond + BigInt(nanos));
}

/** Reads a serialized google.protobuf.Timestamp. */
export function wireTime(serialized: Uint8Array): Timestamp {
  const reader = new WireReader(serialized);
  let seconds = 0n;
  let nanos = 0;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag === 0x08) seconds = reader.int64();
    else if (tag === 0x10) nanos = reader.int32();
    else reader.skip(tag & 7, tag >>> 3);
  }
  if (nanos < 0 || nanos >= 1e9) {
    throw new RangeError("the nanos of a time are outside 0 to 999999999");
  }
  return new Timestamp(seconds * nanosPerSecond + BigInt(nanos));
}

const unitNanos: Readonly<Record<string, bigint>> = {
  h: 3_600n * nanosPerSecond,
  m: 60n * nanosPerSecond,
  s: nanosPerSecond,
  ms: nanosPerMs,
  us: 1_000n,
  µs: 1_000n,
  ns: 1n,
};
const durationPart =
  /(?=\.?\d)(\d{0,20})(?:\.(\d{0,20}))?(ns|us|µs|ms|s|m|h)/gy;

/** Reads a duration as Go writes it, such as `-1h30.5m`. */
export function textDuration(text: string): Duration {
  const parts = text.replace(/^[+-]/, "");
  let nanos = 0n;
  let chars = 0;
  for (const [all, whole, digits = "", unit] of parts.matchAll(durationPart)) {
    const scale = 10n ** BigInt(digits.length);
    nanos += BigInt(whole + digits) * unitNanos[unit!]! / scale;
    chars += all.length;
  }
  if (chars === 0 || chars < parts.length) {
    throw new RangeError("duration() needs a text such as 90s or 1h30m");
  }
  return new Duration(text[0] === "-" ? -nanos : nanos);
}
