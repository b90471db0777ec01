// Pure: no I/O, no clock, no randomness.
/**
 * A spelling says how the records write the booleans, floats or times of a column: `True`, `0.00`,
 * `00:00:00.000`, or `0000-00-00 00:00:00+02:00`. The column's mark stores it. So if the column becomes text,
 * the stored values look like later ones, sort with them, and still match as keys.
 */
import type { DataType } from "../column_types/data_type.ts";
import { inferredDigitsMax } from "../column_types/limits.ts";

export interface TimestampSpelling {
  readonly separator: string;
  readonly hasSeconds: boolean;
  /** The least number of digits after the seconds. */
  readonly digits: number;
  /** `Z` or an offset. It is empty for a local time. */
  readonly zone: string;
}

const timestamp =
  /^\d{4}-\d\d-\d\d([T ])\d\d:\d\d(:\d\d)?(?:\.(\d+))?(Z|[+-]\d\d(?::?\d\d)?|)$/;

/** The spelling that a value of this type shows. It has nothing else of the value. */
export function spellingOf(type: DataType, value: string): string | undefined {
  if (type.kind === "boolean") {
    return /^[TF][A-Z]/.test(value)
      ? "TRUE"
      : /^[TF]/.test(value)
      ? "True"
      : "true";
  }
  const parts = type.kind === "time" && timestamp.exec(value);
  if (!parts) return undefined;
  const [, separator, seconds, digits = "", zone] = parts;
  // Some programs leave out trailing zeros, and others write a fixed number of digits.
  const isFixed = digits.endsWith("0") || /^(\d{3})+$/.test(digits);
  const fraction = isFixed ? `.${"0".repeat(digits.length)}` : "";
  return `0000-00-00${separator}00:00${seconds ? ":00" : ""}${fraction}${zone}`;
}

/** The spelling of floats that have at least `scale` digits after the point. */
export function floatSpelling(scale: number): string | undefined {
  return scale > 0 && scale <= inferredDigitsMax
    ? `0.${"0".repeat(scale)}`
    : undefined;
}

/** The least number of digits after the point. */
export function floatScale(spelling: string | undefined): number {
  return /^0\.(0+)$/.exec(spelling ?? "")?.[1]?.length ?? 0;
}

/** The spelling of times of day that have at least `digits` digits after the seconds. */
export function clockSpelling(digits: number): string | undefined {
  return digits > 0 ? `00:00:00.${"0".repeat(digits)}` : undefined;
}

/** The least number of digits after the seconds. */
export function clockDigits(spelling: string | undefined): number {
  return /^00:00:00\.(0+)$/.exec(spelling ?? "")?.[1]?.length ?? 0;
}

/** The shortest text that has all digits of a double, with zeros up to `scale` digits after the point. */
export function floatText(value: number, scale: number): string {
  const [, whole, fraction = ""] = /^(-?\d+)(?:\.(\d+))?$/.exec(`${value}`) ??
    [];
  return whole && scale > 0
    ? `${whole}.${fraction.padEnd(scale, "0")}`
    : `${value}`;
}

/** The words for false and true. */
export function booleanWords(
  spelling: string | undefined,
): readonly [string, string] {
  return spelling === "TRUE"
    ? ["FALSE", "TRUE"]
    : spelling === "True"
    ? ["False", "True"]
    : ["false", "true"];
}

/** Without a valid spelling, the result is that of ISO 8601 in UTC. */
export function timestampSpelling(
  spelling: string | undefined,
  hasZone: boolean,
): TimestampSpelling {
  const [, separator = "T", seconds, digits = "", zone] =
    timestamp.exec(spelling ?? "") ?? [];
  return {
    separator,
    hasSeconds: seconds !== undefined || zone === undefined,
    digits: digits.length,
    zone: hasZone ? zone || "Z" : "",
  };
}
