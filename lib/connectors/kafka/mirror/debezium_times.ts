// Pure: no I/O, no clock, no randomness.
/** Turns PostgreSQL's texts of dates, times and intervals into the JSON that Debezium writes by default. */

/**
 * Returns JSON, or undefined if the value has no such form. Calls `loses` if the JSON is only near to
 * the value.
 */
export type Convert = (text: string, loses: () => void) => string | undefined;

const dayUs = 86_400_000_000n;
/** A twelfth of 365.25 days. */
const monthUs = 2_629_800_000_000n;
const datePattern =
  /^(\d{4,7})-(\d\d)-(\d\d)(?:[T ]([\d:.]+)(Z|\+00)?)?( BC)?$/;
const intervalPattern =
  /^P(?:(-?\d+)Y)?(?:(-?\d+)M)?(?:(-?\d+)D)?(?:T(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?)(\d+)(?:\.(\d{1,6}))?S)?)?$/;

export const date: Convert = (text) => {
  if (text === "infinity") return "2146033979";
  if (text === "-infinity") return "-2147472691";
  const moment = momentOf(text);
  return moment?.us === 0 ? `${moment.days}` : undefined;
};

/** `unitUs` is 1 for microseconds, and 1,000 for milliseconds. */
export function timestamp(unitUs: number): Convert {
  const [latest, earliest] = unitUs === 1
    ? ["9223372036854775807", "-9223372036854775808"]
    : ["9223372036825200000", "-9223372036832400000"];
  return (text) => {
    if (text === "infinity") return latest;
    if (text === "-infinity") return earliest;
    const moment = momentOf(text);
    if (!moment || moment.us % unitUs !== 0) return undefined;
    return int64(
      (BigInt(moment.days) * dayUs + BigInt(moment.us)) / BigInt(unitUs),
    );
  };
}

export const zonedTimestamp: Convert = (text) => {
  if (text === "infinity" || text === "-infinity") return `"${text}"`;
  const moment = momentOf(text);
  if (!moment) return undefined;
  const { year, month, day, us } = moment;
  const sign = year < 0 ? "-" : year > 9_999 ? "+" : "";
  return `"${sign}${digits(Math.abs(year), 4)}-${month}-${day}T${
    clockText(us)
  }Z"`;
};

export function time(unitUs: number): Convert {
  return (text) => {
    const us = clockUs(text);
    return us % unitUs === 0 ? `${us / unitUs}` : undefined;
  };
}

/** The time in UTC. The zone is lost. */
export const zonedTime: Convert = (text, loses) => {
  const [, clock = "", sign, zone = ""] =
    /^([\d:.]+)([+-])([\d:]+)$/.exec(text) ?? [];
  const localUs = clockUs(clock), zoneUs = clockUs(`${zone}:00:00`.slice(0, 8));
  if (Number.isNaN(localUs + zoneUs)) return undefined;
  const day = Number(dayUs);
  if (zoneUs !== 0 || localUs === day) loses();
  const us = (localUs + (sign === "-" ? zoneUs : -zoneUs) + day) % day;
  return `"${clockText(us).replace(/\.?0{0,6}$/, "")}Z"`;
};

/** Microseconds. Months have no exact length. */
export const interval: Convert = (text, loses) => {
  const parts = intervalPattern.exec(text);
  if (!parts) return undefined;
  const at = (n: number): bigint => BigInt(parts[n] ?? 0);
  const months = 12n * at(1) + at(2);
  if (months !== 0n) loses();
  const secondsUs = BigInt(
    `${parts[6] ?? ""}${parts[7] ?? 0}${(parts[8] ?? "").padEnd(6, "0")}`,
  );
  return int64(
    months * monthUs + at(3) * dayUs + (60n * at(4) + at(5)) * 60_000_000n +
      secondsUs,
  );
};

function momentOf(text: string) {
  const parts = datePattern.exec(text);
  if (!parts) return undefined;
  const year = parts[6] ? 1 - Number(parts[1]) : Number(parts[1]);
  const month = parts[2]!, day = parts[3]!;
  const us = parts[4] ? clockUs(parts[4]) : 0;
  const days = daysSince1970(year, Number(month), Number(day));
  return Number.isNaN(us) ? undefined : { year, month, day, days, us };
}

/** Counts years from March, so that a leap day is the last day of its year. */
function daysSince1970(year: number, month: number, day: number): number {
  const years = month > 2 ? year : year - 1, months = (month + 9) % 12;
  const leapDays = Math.floor(years / 4) - Math.floor(years / 100) +
    Math.floor(years / 400);
  return 365 * years + leapDays + Math.floor((153 * months + 2) / 5) + day -
    719_469;
}

/** NaN if the text is no time. */
function clockUs(text: string): number {
  const parts = /^(\d\d):(\d\d):(\d\d)(?:\.(\d{1,6}))?$/.exec(text);
  if (!parts) return NaN;
  const seconds = 3_600 * Number(parts[1]) + 60 * Number(parts[2]) +
    Number(parts[3]);
  return seconds * 1e6 + Number((parts[4] ?? "").padEnd(6, "0"));
}

function clockText(us: number): string {
  const parts = [3_600e6, 60e6, 1e6].map((unit) =>
    digits(Math.floor(us / unit) % 60, 2)
  );
  return `${parts.join(":")}.${digits(us % 1e6, 6)}`;
}

function digits(value: number, count: number): string {
  return `${value}`.padStart(count, "0");
}

function int64(value: bigint): string | undefined {
  return BigInt.asIntN(64, value) === value ? `${value}` : undefined;
}
