/**
 * Parses JSON for expressions. Objects become Maps, so that keys like "constructor" and "__proto__"
 * have no special meaning. Values are counted, so that loops over them can be limited.
 */
import { viewOf } from "../../records/byte_writer.ts";
import { readJson } from "../../records/json/json_reader.ts";
import { type Holder, scanJson } from "../../records/json/json_scan.ts";
import { payloadValuesMax } from "../../limits.ts";

export type JsonValue =
  | null
  | boolean
  | number
  | bigint
  | string
  | readonly JsonValue[]
  | ReadonlyMap<string, JsonValue>;

/**
 * Parses `bytes`, and counts the values and entries. Undefined if `bytes` is not JSON. A document with more than
 * `payloadValuesMax` values is only counted.
 */
export function jsonValue(
  bytes: Uint8Array,
): { readonly value: JsonValue; readonly count: number } | undefined {
  const view = viewOf(bytes);
  if (bytes.length > 2 * payloadValuesMax) {
    if (!scanJson(view, 0, bytes.length)) return undefined;
    const count = valuesIn(bytes);
    if (count > payloadValuesMax) return { value: null, count };
  }
  const json = readJson({ bytes, view }, 0, bytes.length, comparable);
  return json === undefined ? undefined : withMaps(json);
}

const [quoteMark, backslash, comma, space, openList, openMap, endList, endMap] =
  new TextEncoder().encode('"\\, [{]}');

/** Counts the values of valid JSON. Each inner value comes before a comma or a closing bracket. */
function valuesIn(bytes: Uint8Array): number {
  let count = 1;
  for (let at = 0, last = 0; at < bytes.length; at++) {
    const byte = bytes[at]!;
    if (byte === quoteMark) {
      while (bytes[++at] !== quoteMark) if (bytes[at] === backslash) at++;
    } else if (byte === comma || byte === endList || byte === endMap) {
      if (last !== openList && last !== openMap) count++;
    }
    if (byte > space!) last = byte;
  }
  return count;
}

/**
 * Integers in the range of int64 and uint64. Longer ones need not be exact, because no number can
 * equal them.
 */
const integer = /^-?\d{16,20}$/;

/** Returns a bigint for an integer that a double cannot represent. */
export function comparable(text: string): number | bigint {
  const value = Number(text);
  if (text.length < 16 || !integer.test(text)) return value;
  const exact = BigInt(text);
  return BigInt(value) === exact ? value : exact;
}

/** It has no recursion, because a document can be deeper than the stack. */
function withMaps(json: unknown): { value: JsonValue; count: number } {
  /** Each object or list whose members are still due, followed by its result. */
  const open: unknown[] = [];
  let count = 0;
  const begin = (value: unknown): JsonValue => {
    count++;
    if (typeof value !== "object" || value === null) return value as JsonValue;
    const result = Array.isArray(value) ? value : new Map();
    open.push(value, result);
    return result;
  };
  const value = begin(json);
  while (open.length > 0) {
    const result = open.pop() as JsonValue[] | Map<string, JsonValue>;
    const holder = open.pop() as Holder;
    if (Array.isArray(result)) {
      for (let i = 0; i < result.length; i++) result[i] = begin(result[i]);
    } else {
      for (const key of Object.keys(holder)) {
        result.set(key, begin(holder[key]));
      }
    }
  }
  return { value, count };
}
