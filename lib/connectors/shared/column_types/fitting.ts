/**
 * Decides whether a type holds a value without loss. A value is a range of JSON text. If it is a cell of
 * CSV or TSV, it is a JSON string that can also stand for a number, a boolean or NULL.
 */
import { viewOf } from "../../../core/records/byte_writer.ts";
import { JsonParts, scanJson } from "../../../core/records/json/json_scan.ts";
import {
  type DataType,
  entryFor,
  integers,
  type Numbers,
  type TimeType,
} from "./data_type.ts";
import { certainHexChars } from "./limits.ts";
import {
  isFloatText,
  isInRange,
  nonFiniteIn,
  numberIn,
  type NumberText,
  textIn,
} from "./number_text.ts";
import { otherForms } from "./postgres_types.ts";
import { timeIn } from "./time_text.ts";

/** Digits before and after the point of a decimal without a precision, as in PostgreSQL. A longer number is text. */
const bigDigitsMax = 131_072;
const bigScaleMax = 16_383;

const quote = 0x22;

/** NULL and an empty cell fit each type. Of an object, only the kind is checked. */
export function fits(
  type: DataType,
  bytes: Uint8Array,
  start: number,
  end: number,
  isCell: boolean,
): boolean {
  if (isAbsent(bytes, start, end, isCell)) return true;
  const first = bytes[start]!, isString = first === quote;
  switch (type.kind) {
    case "null":
      return false;
    case "mixed":
    case "json":
      return true;
    case "boolean":
      return isString
        ? isCell && booleanIn(bytes, start + 1, end - 1) !== undefined
        : first === 0x74 || first === 0x66;
    case "time":
      return isString && timeFits(type, bytes, start + 1, end - 1);
    case "string":
      return isString &&
        (end - start - 2 <= (type.length ?? Infinity) ||
          [...stringIn(bytes, start, end)].length <= type.length!);
    case "other":
      return isString &&
        (otherForms.get(type.name)?.test(textIn(bytes, start, end)) ?? true);
    case "enum":
      return isString && type.labels.includes(stringIn(bytes, start, end));
    case "uuid":
      return isString && uuid.test(stringIn(bytes, start, end));
    case "zonedClock":
      return isString && zonedClock.test(stringIn(bytes, start, end));
    case "bytes":
      return isString && isBytes(stringIn(bytes, start, end), type.isHex);
    case "list":
      return first === 0x5b && itemsFit(type.item, bytes, start, end);
    case "map":
    case "object":
      return first === 0x7b;
    default:
      if (!isString) return numberFits(type, bytes, start, end, false);
      return nonFiniteIn(bytes, start + 1, end - 1) === undefined
        ? isCell && numberFits(type, bytes, start + 1, end - 1, true)
        : /^(float|double|bigDecimal)$/.test(type.kind);
  }
}

/** For a text without quotes. */
export function timeFits(
  { form, digits }: TimeType,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  const time = timeIn(bytes, start, end);
  return !!time && time.digits <= digits &&
    (time.form === form || time.form === "date" && form === "local");
}

/** True for null, and for an empty cell. */
export function isAbsent(
  bytes: Uint8Array,
  start: number,
  end: number,
  isCell: boolean,
): boolean {
  const first = bytes[start];
  return first === 0x6e || isCell && first === quote && end - start === 2;
}

function numberFits(
  type: DataType,
  bytes: Uint8Array,
  start: number,
  end: number,
  isCell: boolean,
): boolean {
  const number = numberIn(bytes, start, end);
  if (!number) return false;
  switch (type.kind) {
    case "float":
      return isFloatText(number, 32, bytes, start, end);
    case "double":
      return isFloatText(number, 64, bytes, start, end);
    case "bigDecimal":
      return number.digits <= bigDigitsMax && number.scale <= bigScaleMax;
    case "decimal":
      return number.digits <= Math.max(0, type.digits) &&
        number.usedScale <= Math.max(0, type.scale);
    case "number":
      return number.digits <= type.digits && number.scale <= type.scale &&
        !(isCell && number.isLikeId && type.scale === 0) &&
        (!type.isInteger || isLong(number, bytes, start, end)) &&
        (!type.isDouble || isDouble(number, bytes, start, end));
    default:
      return number.isWhole &&
        isInRange(number, entryFor(integers, type)!, bytes, start, end);
  }
}

/** What one number needs. */
export function numbersOf(
  number: NumberText,
  bytes: Uint8Array,
  start: number,
  end: number,
): Numbers {
  return {
    digits: number.digits,
    scale: number.scale,
    isInteger: isLong(number, bytes, start, end),
    isDouble: isDouble(number, bytes, start, end),
  };
}

function isLong(
  number: NumberText,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  return number.isWhole && isInRange(number, integers.long!, bytes, start, end);
}

/** A long whole number is an id, also if a double happens to hold it. */
function isDouble(
  number: NumberText,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  return number.isWhole && number.digits > 15
    ? Number.isSafeInteger(Number(textIn(bytes, start, end)))
    : isFloatText(number, 64, bytes, start, end);
}

/** Reads `true`, pandas' `True`, a spreadsheet's `TRUE`, and their opposites. */
export function booleanIn(
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean | undefined {
  const word = end - start === 4 ? "true" : end - start === 5 ? "false" : "";
  if (word === "") return undefined;
  const isUpper = bytes[start + 1]! < 0x60;
  for (let at = 0; at < word.length; at++) {
    const lower = word.charCodeAt(at), byte = bytes[start + at];
    const isSame = isUpper
      ? byte === lower - 32
      : byte === lower || at === 0 && byte === lower - 32;
    if (!isSame) return undefined;
  }
  return word === "true";
}

/** The text of a JSON string. */
export function stringIn(
  bytes: Uint8Array,
  start: number,
  end: number,
): string {
  return JSON.parse(textIn(bytes, start, end));
}

/** Hex text of an even length is also valid Base64, but of other bytes. */
export function isLikeHex(text: string): boolean {
  // Base64 of small bytes has only the first capitals, and `AAAA` for three zeros.
  return /^[\da-f]+$/.test(text) ||
    /^[\dA-F]+$/.test(text) && /\d/.test(text) && !text.includes("AAAA");
}

function isBytes(text: string, isHex = false): boolean {
  if (text.startsWith("\\x")) {
    return text.length % 2 === 0 && !/[^\da-f]/i.test(text.slice(2));
  }
  return !isHex && text.length % 4 === 0 && base64.test(text) &&
    !(text.length >= certainHexChars && isLikeHex(text));
}

/** The last character before the padding has no spare bits. */
const base64 = /^[A-Za-z\d+/]*(?:[AQgw]==|[AEIMQUYcgkosw048]=)?$/;
/** A database would change capitals. */
const uuid = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;
const zonedClock = /^\d\d:\d\d:\d\d(\.\d{1,6})?[+-]\d\d(:\d\d){0,2}$/;

function itemsFit(
  item: DataType,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  const parts = new JsonParts();
  scanJson(viewOf(bytes), start, end, parts);
  return parts.valueStarts.every((from, k) =>
    fits(item, bytes, from, parts.valueEnds[k]!, false)
  );
}
