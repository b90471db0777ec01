/** Converts between the counted times of binary formats and texts of ISO 8601, without rounding. */
import type { ByteWriter } from "../../../core/records/byte_writer.ts";
import type { TimeType } from "../column_types/data_type.ts";
import { writeInteger } from "./json_values.ts";
import { Misfit } from "./misfit.ts";

const daySeconds = 86_400;
/** The years 0 to 9999. */
const firstDay = -719_528, lastDay = 2_932_896;
const units = [1, 1e3, 1e6, 1e9];

/** A time that has no such text is written as its number. */
export function writeTime(
  out: ByteWriter,
  value: number | bigint,
  { form, digits }: TimeType,
): void {
  const unit = units[digits / 3]!;
  let fraction: number, seconds: number;
  if (typeof value === "number") {
    fraction = value % unit;
    seconds = (value - fraction) / unit;
  } else {
    fraction = Number(value % BigInt(unit));
    seconds = Number(value / BigInt(unit));
  }
  if (fraction < 0) [fraction, seconds] = [fraction + unit, seconds - 1];
  const day = form === "date" ? seconds : Math.floor(seconds / daySeconds);
  if (!isWritten(day, form)) return writeInteger(out, value);
  out.byte(0x22);
  if (form !== "clock") writeDate(out, day | 0);
  if (form !== "date") {
    const second = seconds - day * daySeconds | 0;
    if (form !== "clock") out.byte(0x54);
    padded(out, second / 3_600 | 0, 2).byte(0x3a);
    padded(out, (second / 60 | 0) % 60, 2).byte(0x3a);
    padded(out, second % 60, 2);
    if (digits > 0) padded(out.byte(0x2e), fraction | 0, digits);
    if (form === "instant") out.byte(0x5a);
  }
  out.byte(0x22);
}

/** False if `writeTime` writes this count as a number. */
export function hasText(count: number, { form, digits }: TimeType): boolean {
  const day = form === "date"
    ? count
    : Math.floor(count / 10 ** digits / daySeconds);
  return isWritten(day, form);
}

function isWritten(day: number, form: TimeType["form"]): boolean {
  return form === "clock" ? day === 0 : day >= firstDay && day <= lastDay;
}

function writeDate(out: ByteWriter, day: number): void {
  // The estimate is at most one year too late.
  let year = Math.floor((day - firstDay - 58) / 365.2425);
  if (firstOfMarch(year) > day) year--;
  const inYear = day - firstOfMarch(year), month = (5 * inYear + 2) / 153 | 0;
  padded(out, month < 10 ? year : year + 1, 4).byte(0x2d);
  padded(out, (month + 2) % 12 + 1, 2).byte(0x2d);
  padded(out, inYear - daysBefore(month) + 1, 2);
}

/** Years that begin in March have their leap day at the end. */
function firstOfMarch(year: number): number {
  return firstDay + 60 + 365 * year + Math.floor(year / 4) -
    Math.floor(year / 100) + Math.floor(year / 400);
}

/** March is month 0. */
function daysBefore(month: number): number {
  return (153 * month + 2) / 5 | 0;
}

function padded(out: ByteWriter, value: number, count: number): ByteWriter {
  const bytes = out.reserve(count), start = out.length;
  for (let at = start + count - 1, rest = value; at >= start; at--) {
    bytes[at] = 48 + rest % 10;
    rest = rest / 10 | 0;
  }
  out.length = start + count;
  return out;
}

const date = "(?<year>\\d{4})-(?<month>0[1-9]|1[012])-(?<day>\\d\\d)";
const clock =
  "(?<hour>[01]\\d|2[0-3]):(?<minute>[0-5]\\d)(?::(?<second>[0-5]\\d)(?:\\.(?<fraction>\\d{1,30}))?)?";
const zone =
  "(?:Z|(?<sign>[+-])(?<zoneHour>[012]\\d)(?::?(?<zoneMinute>[0-5]\\d))?)";
const forms = {
  date: [new RegExp(`^${date}$`), "2026-01-31"],
  clock: [new RegExp(`^${clock}$`), "13:45:00"],
  instant: [new RegExp(`^${date}[T ]${clock}${zone}$`), "2026-01-31T13:45:00Z"],
  local: [new RegExp(`^${date}[T ]${clock}$`), "2026-01-31T13:45:00"],
} as const;

/** The count for a text. Throws a Misfit, also if the text has more digits than the type. */
export function timeOf(text: unknown, { form, digits }: TimeType): bigint {
  const [pattern, example] = forms[form];
  const parts = typeof text === "string" && pattern.exec(text)?.groups;
  const part = (name: string): number => Number(parts && parts[name] || 0);
  const day = form === "clock"
    ? 0
    : dayOf(part("year"), part("month"), part("day"));
  if (!parts || day === undefined) {
    throw Misfit.of(`must be a text such as "${example}"`, text);
  }
  if (form === "date") return BigInt(day);
  const { fraction = "", sign } = parts;
  if (Number(fraction.slice(digits)) > 0) {
    throw Misfit.of(`must have at most ${digits} digits after the point`, text);
  }
  const zoneMinutes = 60 * part("zoneHour") + part("zoneMinute");
  const seconds = day * daySeconds + 3_600 * part("hour") + part("second") +
    60 * (part("minute") + (sign === "-" ? zoneMinutes : -zoneMinutes));
  return BigInt(seconds) * BigInt(10 ** digits) +
    BigInt(fraction.slice(0, digits).padEnd(digits, "0"));
}

/** Undefined for a day that the month does not have. */
export function dayOf(
  year: number,
  month: number,
  day: number,
): number | undefined {
  const found = firstOf(year, month) + day - 1;
  const isInMonth = day <= 28 || found < firstOf(year, month + 1);
  return day > 0 && isInMonth ? found : undefined;
}

function firstOf(year: number, month: number): number {
  return firstOfMarch(month < 3 ? year - 1 : year) +
    daysBefore((month + 9) % 12);
}
