// Pure: no I/O, no clock, no randomness.
/** The values of cases. A number is raw JSON, so that it keeps the digits that the file has. */
import { isRawJSON, rawJSON } from "../../../core/records/field.ts";

export type Mapping = Readonly<Record<string, unknown>>;

const numberPattern = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;

/** A number of YAML that JSON does not have, such as 007, stays text. */
export function numberOf(source: string): unknown {
  return numberPattern.test(source) ? rawJSON(source) : source;
}

export function isMapping(value: unknown): value is Mapping {
  return typeof value === "object" && value !== null &&
    !Array.isArray(value) && !isRawJSON(value);
}

/** The text of a string, a number or a boolean. Undefined for other values. */
export function scalarText(value: unknown): string | undefined {
  if (typeof value === "string") return value;
  const isScalar = typeof value !== "object" || isRawJSON(value);
  return isScalar ? JSON.stringify(value) : undefined;
}

/** JSON with sorted members. An absent value is null. */
export function shown(value: unknown): string {
  return sortedJson(value, (digits) => digits);
}

/** A text that equal values share. 1.10 equals 1.1, and no digit is rounded. */
export function comparable(value: unknown): string {
  return sortedJson(value, (text) => {
    const [, sign, whole, rest = "", power = 0] = numberPattern.exec(text)!;
    const digits = (whole + rest).replace(/^0+/, "");
    const kept = digits.replace(/0+$/, "");
    const shift = digits.length - kept.length - rest.length;
    return kept === "" ? "0" : `${sign}${kept}e${Number(power) + shift}`;
  });
}

function sortedJson(value: unknown, number: (text: string) => string): string {
  if (Array.isArray(value)) {
    return `[${value.map((each) => sortedJson(each, number))}]`;
  }
  if (isMapping(value)) {
    const members = Object.keys(value).sort().map((name) =>
      `${JSON.stringify(name)}:${sortedJson(value[name], number)}`
    );
    return `{${members}}`;
  }
  const text = JSON.stringify(value ?? null);
  return numberPattern.test(text) ? number(text) : text;
}
