/**
 * Parses JSON for expressions. Objects become Maps, so that keys like "constructor" and "__proto__"
 * have no special meaning. Values are counted, so that loops over them can be limited.
 */
import { viewOf } from "../../data/byte_writer.ts";
import { readJson } from "../../data/json_reader.ts";

export type JsonValue =
  | null
  | boolean
  | number
  | bigint
  | string
  | readonly JsonValue[]
  | ReadonlyMap<string, JsonValue>;

/** Parses `bytes`, and counts the values and entries. Undefined if `bytes` is not JSON. */
export function jsonValue(
  bytes: Uint8Array,
): { readonly value: JsonValue; readonly count: number } | undefined {
  const json = readJson(
    { bytes, view: viewOf(bytes) },
    0,
    bytes.length,
    comparable,
  );
  if (json === undefined) return undefined;
  try {
    const counter = { count: 0 };
    const value = withMaps(json, counter);
    return { value, count: counter.count };
  } catch {
    return undefined; // nested deeper than the stack
  }
}

/**
 * Integers in the range of int64 and uint64. Longer ones need not be exact, because no number can
 * equal them.
 */
const integer = /^-?\d{16,20}$/;

/** Returns a bigint for an integer that a double cannot represent. */
function comparable(text: string): number | bigint {
  const value = Number(text);
  if (!integer.test(text)) return value;
  const exact = BigInt(text);
  return BigInt(value) === exact ? value : exact;
}

function withMaps(value: unknown, counter: { count: number }): JsonValue {
  counter.count++;
  if (typeof value !== "object" || value === null) return value as JsonValue;
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length; i++) {
      value[i] = withMaps(value[i], counter);
    }
    return value;
  }
  const map = new Map<string, JsonValue>();
  for (const key of Object.keys(value)) {
    map.set(key, withMaps((value as Record<string, unknown>)[key], counter));
  }
  return map;
}
