/** Writes single values of JSON as the plain bytes of a Parquet column. Short numbers and times need no object. */
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { fieldJson } from "../../../../core/records/field.ts";
import type { JsonSource } from "../../../../core/records/json/json_scan.ts";
import type { DataType, TimeType } from "../../column_types/data_type.ts";
import { fits, timeFits } from "../../column_types/fitting.ts";
import {
  digitsEnd,
  exactDouble,
  textIn,
} from "../../column_types/number_text.ts";
import { writeTyped } from "../../column_types/typed_json.ts";
import { Misfit } from "../misfit.ts";
import { dayOf, hasText } from "../times.ts";
import { writeIeee } from "../typed_values.ts";
import { Physical } from "./codes.ts";
import { wordsFor } from "./column_choice.ts";
import type { LeafType } from "./leaf_types.ts";

/** How the values of records are read. */
export interface Reading {
  /** True if texts can become numbers, times and nulls of new columns, and if mixed scalars become text. */
  readonly infers: boolean;
  /** True if the user has chosen the schema. It then rounds floats, and reads numbers from texts. */
  readonly isGiven?: boolean;
  /** True if a column of text takes any other value as its JSON. */
  readonly textTakesAll?: boolean;
  /** True for the rows of a Parquet file, whose bytes are always Base64. */
  readonly isStored?: boolean;
}

/** True if the column holds the value without a change. */
export function fitsColumn(
  type: DataType,
  bytes: Uint8Array,
  start: number,
  end: number,
  isCell: boolean,
  reading: Reading,
): boolean {
  return reading.isStored && type.kind === "bytes" ||
    type.kind === "string" && textTakes(bytes[start]!, reading) ||
    fits(type, bytes, start, end, isCell) ||
    isCountedTime(type, bytes, start, end) ||
    type.kind === "time" && type.form === "clock" &&
      shortClock.test(textIn(bytes, start, end));
}

/** True if a column of text takes the value that begins with this byte, as its JSON. */
export function textTakes(
  first: number,
  { infers, textTakesAll }: Reading,
): boolean {
  return textTakesAll || infers && first !== 0x5b && first !== 0x7b;
}

/** Such a text makes no new column a time, because it can also mean minutes and seconds. */
const shortClock = /^"([01]\d|2[0-3]):[0-5]\d"$/;

/** True for the times that sources give and ISO 8601 lacks: `infinity`, the year 0, and counts beyond 9999. */
export function isCountedTime(
  type: DataType,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  if (type.kind !== "time") return false;
  // An ordinary time begins with a quote and another digit than zero.
  if (bytes[start] === 0x22 && bytes[start + 1]! - 0x31 >>> 0 < 9) return false;
  const text = textIn(bytes, start, end);
  return /^-?\d{1,19}$/.test(text)
    ? !hasText(Number(text), type)
    : type.form !== "clock" && /^"(-?infinity"|0000-\d\d-\d\d)/.test(text);
}

/** The value has the form of its type, but lies outside of Parquet's range for that type. */
export class Unstorable extends Misfit {}

const typed = new ByteWriter();

/** Appends the bytes without their length. Throws a Misfit. */
export function writePlain(
  leaf: LeafType,
  json: JsonSource,
  start: number,
  end: number,
  isCell: boolean,
  reading: Reading,
  out: ByteWriter,
): void {
  const { type } = leaf, { bytes } = json, first = bytes[start];
  const inset = isCell ? 1 : 0;
  if (writeShortNumber(leaf, bytes, start + inset, end - inset, out)) return;
  if (type.kind === "boolean" && (first === 0x74 || first === 0x66)) {
    return void out.byte(first === 0x74 ? 1 : 0);
  }
  if (first === 0x22 && writeShortTime(leaf, bytes, start + 1, end - 1, out)) {
    return;
  }
  if (type.kind === "double" && (isCell || first !== 0x22)) {
    // Most programs write the shortest text of a double.
    const text = textIn(bytes, start + inset, end - inset),
      value = Number(text);
    if (`${value}` === text) return writeIeee(out, value, 64);
  }
  if (type.kind === "null" || !fits(type, bytes, start, end, isCell)) {
    const value = fieldJson(json, start, end);
    const isTaken = reading.isGiven || type.kind !== "null" &&
        fitsColumn(type, bytes, start, end, isCell, reading);
    if (isTaken) return encode(leaf, value, out);
    throw Misfit.of(`must fit the type ${wordsFor(type)}`, value);
  }
  if (first !== 0x22 || end - start === 2) {
    return encode(leaf, fieldJson(json, start, end), out);
  }
  typed.length = 0;
  writeTyped(typed, type, bytes, start, end);
  encode(leaf, fieldJson(typed, 0, typed.length), out);
}

function encode(leaf: LeafType, value: unknown, out: ByteWriter): void {
  try {
    leaf.encode(value, out);
  } catch (error) {
    throw error instanceof Misfit ? new Unstorable(error.message) : error;
  }
}

const powers = Array.from({ length: 16 }, (_, n) => Number(`1e${n}`));

/** Up to 15 digits without an exponent, a double holds a number. False if the value or the column is of another kind. */
export function writeShortNumber(
  leaf: LeafType,
  bytes: Uint8Array,
  start: number,
  end: number,
  out: ByteWriter,
): boolean {
  const first = bytes[start] === 0x2d ? start + 1 : start;
  if (end - first > 15) {
    if (leaf.physical !== Physical.Double) return false;
    const value = exactDouble(bytes, start, end);
    if (Number.isNaN(value)) return false;
    writeIeee(out, value, 64);
    return true;
  }
  let value = 0, point = end;
  for (let at = first; at < end; at++) {
    const digit = bytes[at]! - 0x30;
    if (digit >>> 0 <= 9) value = 10 * value + digit;
    else if (digit === -2 && point === end && at + 1 < end) point = at;
    else return false;
  }
  if (point === first || point - first > 1 && bytes[first] === 0x30) {
    return false;
  }
  if (first > start) value = -value;
  const scale = point === end ? 0 : end - point - 1;
  if (leaf.physical === Physical.Double) {
    writeIeee(out, value / powers[scale]!, 64);
    return true;
  }
  if (leaf.physical === Physical.Fixed && leaf.type.kind === "decimal") {
    const unscaled = value * powers[leaf.type.scale - scale]!;
    const isExact = point - first <= leaf.type.digits &&
      Number.isSafeInteger(unscaled);
    if (isExact) writeBigEndian(unscaled, leaf.element![2] as number, out);
    return isExact;
  }
  if (point < end || first > start && value === 0) return false;
  const { range } = leaf;
  if (!range || value < range.min || value >= range.end) return false;
  writeInteger(leaf, value, out);
  return true;
}

/** For a text without quotes. False if it does not fit, if its count is large, or if the column is no time. */
export function writeShortTime(
  leaf: LeafType,
  bytes: Uint8Array,
  start: number,
  end: number,
  out: ByteWriter,
): boolean {
  const { type } = leaf;
  if (type.kind !== "time" || !timeFits(type, bytes, start, end)) return false;
  const count = countIn(bytes, start, end, type);
  if (!Number.isSafeInteger(count)) return false;
  writeInteger(leaf, count, out);
  return true;
}

/** For a text without quotes. False unless it is a UUID in lower case. */
export function writeUuid(
  view: DataView,
  start: number,
  end: number,
  out: ByteWriter,
): boolean {
  if (end - start !== 36) return false;
  const bytes = out.reserve(16), to = out.length;
  for (let at = start + 8; at <= start + 23; at += 5) {
    if (view.getUint8(at) !== 0x2d) return false;
  }
  let all = 0;
  for (let n = 0; n < 16; n++) {
    const byte = hexPairs[view.getUint16(start + uuidPlaces[n]!)]!;
    bytes[to + n] = byte;
    all |= byte;
  }
  if (all >= 0) out.length += 16;
  return all >= 0;
}

/** For a text without quotes. It appends the length too. False unless it is `\x` and hex digits in lower case. */
export function writeHex(
  view: DataView,
  start: number,
  end: number,
  out: ByteWriter,
): boolean {
  const size = (end - start) / 2 - 1;
  if (size >>> 0 !== size || view.getUint16(start) !== 0x5c78) return false;
  const bytes = out.reserve(4 + size), to = out.length + 4;
  out.view.setInt32(out.length, size, true);
  for (let n = 0; n < size; n++) {
    const byte = hexPairs[view.getUint16(start + 2 + 2 * n)]!;
    if (byte < 0) return false;
    bytes[to + n] = byte;
  }
  out.length = to + size;
  return true;
}

const uuidPlaces = [0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34];
/** The value of each two characters, or -1. */
const hexPairs = new Int16Array(65_536).fill(-1);
for (let byte = 0; byte < 256; byte++) {
  const text = byte.toString(16).padStart(2, "0");
  hexPairs[text.charCodeAt(0) << 8 | text.charCodeAt(1)] = byte;
}

/** A two's complement of `size` bytes. */
function writeBigEndian(value: number, size: number, out: ByteWriter): void {
  const bytes = out.reserve(size);
  let low = value | 0, high = Math.floor(value / 2 ** 32) | 0;
  for (let at = out.length + size - 1; at >= out.length; at--) {
    bytes[at] = low;
    low = low >>> 8 | high << 24;
    high >>= 8;
  }
  out.length += size;
}

function writeInteger(leaf: LeafType, value: number, out: ByteWriter): void {
  out.reserve(8);
  out.view.setInt32(out.length, value | 0, true);
  out.view.setInt32(out.length + 4, Math.floor(value / 2 ** 32), true);
  out.length += leaf.physical === Physical.Int32 ? 4 : 8;
}

/** The count of a text that fits the type. The result is exact only if it is a safe integer. */
function countIn(
  bytes: Uint8Array,
  start: number,
  end: number,
  { form, digits }: TimeType,
): number {
  const pair = (at: number): number =>
    10 * bytes[at]! + bytes[at + 1]! - 11 * 0x30;
  let at = start, seconds = 0, fraction = 0;
  if (form !== "clock") {
    const year = 100 * pair(at) + pair(at + 2);
    const day = dayOf(year, pair(at + 5), pair(at + 8))!;
    if (form === "date") return day;
    seconds = 86_400 * day;
    at += "2026-01-31T".length;
  }
  if (at < end) seconds += 3_600 * pair(at) + 60 * pair(at + 3);
  if ((at += 5) < end && bytes[at] === 0x3a) {
    seconds += pair(at + 1);
    at += 3;
  }
  if (at < end && bytes[at] === 0x2e) {
    const first = at + 1;
    at = digitsEnd(bytes, first, end);
    for (let n = first; n < first + digits; n++) {
      fraction = 10 * fraction + (n < at ? bytes[n]! - 0x30 : 0);
    }
  }
  if (end - at > 1) {
    const minutes = 60 * pair(at + 1) + (end - at > 3 ? pair(end - 2) : 0);
    seconds += 60 * (bytes[at] === 0x2d ? minutes : -minutes);
  }
  const whole = seconds * powers[digits]!;
  return Number.isSafeInteger(whole) ? whole + fraction : NaN;
}
