// Pure
/** Makes JSON of the numbers in cells. A date is a number of days, and only its format says so. */
import { getFormatInfo } from "numfmt";

export type NumberKind = "number" | "date" | "datetime" | "time" | "duration";

const dayMs = 86_400_000;
/** The days from the start of each date system to 1970, and from 1970 to the year 1 and the year 10000. */
const days1900 = 25_569, days1904 = 24_107;
const firstDay = -719_162, endDay = 2_932_897;

/** `code` is missing for a format that ECMA-376 (18.8.30) defines by its id. */
export function numberKind(id: number, code: string | undefined): NumberKind {
  if (code === undefined) return builtinKind(id);
  const { type } = getFormatInfo(code);
  if (type === "time" && /\[(h+|m+|s+)\]/i.test(code)) return "duration";
  return type === "date" || type === "datetime" || type === "time"
    ? type
    : "number";
}

function builtinKind(id: number): NumberKind {
  const isIn = (from: number, to: number) => id >= from && id <= to;
  if (id === 46 || id === 79) return "duration";
  if (id === 22 || id === 77) return "datetime";
  if (isIn(18, 21) || isIn(32, 35) || isIn(45, 47)) return "time";
  if (isIn(75, 80)) return "time";
  return isIn(14, 17) || isIn(27, 36) || isIn(50, 58) || isIn(71, 81)
    ? "date"
    : "number";
}

/** Returns undefined if the text is no number. A format never hides a part of the value. */
export function numberJson(
  text: string,
  kind: NumberKind,
  is1904: boolean,
): string | undefined {
  if (kind === "number" && /^-?[1-9]\d*$/.test(text)) return text;
  const value = Number(text);
  if (!Number.isFinite(value)) return undefined;
  const time = kind === "number" ? undefined : timeText(value, kind, is1904);
  // Excel stores 19.99 as 19.989999999999998, which is the same double.
  return time === undefined ? `${value}` : `"${time}"`;
}

/** Excel has milliseconds, and no time zone. Undefined for a day that does not exist. */
function timeText(
  serial: number,
  kind: NumberKind,
  is1904: boolean,
): string | undefined {
  const ms = Math.round(serial * dayMs), day = Math.floor(ms / dayMs);
  if (!Number.isSafeInteger(ms)) return undefined;
  if (kind === "duration" || kind === "time" && ms < 0) {
    return `${ms < 0 ? "-" : ""}${clockText(Math.abs(ms))}`;
  }
  if (day === 0 && (kind === "time" || !is1904)) return clockText(ms);
  // Excel counts a 29 February 1900.
  if (day === 60 && !is1904) return undefined;
  const unixDay = is1904
    ? day - days1904
    : day - days1900 + Number(day > 0 && day < 60);
  if (unixDay < firstDay || unixDay >= endDay) return undefined;
  const date = new Date(unixDay * dayMs).toISOString().slice(0, 10);
  const clock = ms - day * dayMs;
  return kind === "date" && clock === 0 ? date : `${date}T${clockText(clock)}`;
}

function clockText(ms: number): string {
  const parts = [ms / 3_600_000, ms / 60_000 % 60, ms / 1000 % 60]
    .map((each) => `${Math.floor(each)}`.padStart(2, "0"));
  const fraction = ms % 1000 ? `.${`${ms % 1000}`.padStart(3, "0")}` : "";
  return parts.join(":") + fraction;
}

/** Strict workbooks have their times as ISO texts. They get the form of the other times. */
export function isoJson(text: string, kind: NumberKind): string {
  const plain = text.replace(/^T|Z$/g, "").replace(/\.0+$/, "");
  return JSON.stringify(
    kind === "date" ? plain.replace(/T00:00:00$/, "") : plain,
  );
}
