/**
 * Converts the uint64 fields of the cluster protocol to numbers. Terms, indexes and ids grow one by
 * one and stay below 2^53. A larger value comes from damage or an attack.
 */
import { invalidArgument } from "../../../base/errors.ts";

/** Converts `value` to a number. Throws InvalidArgument with `field` if it is 2^53 or more. */
export function exactNumber(field: string, value: bigint): number {
  if (value <= BigInt(Number.MAX_SAFE_INTEGER)) return Number(value);
  throw invalidArgument(field, "must be below 2^53", value);
}
