/** Finds the values that the server would read as another date or time than the record means. */
import { Code, ConveyorError, quote } from "../base/errors.ts";
import { isRawJSON } from "../data/field.ts";
import type { Column } from "./table.ts";

const char = { quote: 34, plus: 43, minus: 45, zero: 48, colon: 58 };
/** `20260131` and `134500` are ISO 8601. More digits are a Unix time. */
const unixTime = /^\s*[+-]?\d{9,}(\.\d*)?\s*$/;
/** As Unix times, these numbers would be in August 1970. */
const compactDay = /^(19|20)\d\d(0[1-9]|1[012])(0[1-9]|[12]\d|3[01])$/;
const dayAndMonth = /^\s*(0?[1-9]|1[012])[-/.](0?[1-9]|1[012])[-/.]\d\d/;
const offset = /:\d\d(\.\d+)? ?[+-](?![0:]+$)[\d:]{2,5}$/;

/** True if the JSON needs no `doubtOf`: it starts as `"2026-` or `"13:` does, and loses no offset. */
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
  let isZero = true;
  for (let at = end - 2; at >= end - 7 && at > start + 8; at--) {
    const byte = bytes[at];
    if (byte === char.plus || byte === char.minus) return isZero;
    isZero &&= byte === char.zero || byte === char.colon;
  }
  return true;
}

/**
 * The warning for a value of a column of dates or times, if it needs one. Throws InvalidArgument for
 * a number that is no day such as 20260131, because the server reads 1767220101 as 176722-01-01.
 */
export function doubtOf(column: Column, value: unknown): string | undefined {
  if (Array.isArray(value)) {
    return value.map((each) => doubtOf(column, each)).find(Boolean);
  }
  const isNumber = typeof value === "string"
    ? unixTime.test(value)
    : typeof value === "number"
    ? !compactDay.test(`${value}`)
    : isRawJSON(value);
  if (isNumber) {
    throw new ConveyorError(
      Code.InvalidArgument,
      `The value for column ${
        quote(column.name)
      } (${column.type}) must be a text such as "2026-01-31T13:45:00Z", ` +
        `found the number ${
          JSON.stringify(value).slice(0, 40)
        }. Convert it in a function: new Date(seconds * 1000).toISOString()`,
    );
  }
  if (typeof value !== "string") return undefined;
  if (dayAndMonth.test(value)) {
    return "Date does not show its day and month, so the server's DateStyle decides. Write it as 2026-01-31";
  }
  return column.dropsOffset && offset.test(value)
    ? "Column has no time zone, so the offset of a value is dropped. Use timestamptz, or send UTC"
    : undefined;
}
