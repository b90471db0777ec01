// Pure: no I/O, no clock, no randomness.
/** Chooses how a decimal number goes to SQLite. The runtime binds a `number` as REAL, and a `bigint` as INTEGER. */
import { significand } from "../shared/sql/precision.ts";

/** The integer of 64 bits or the double that has this value. Undefined if both would lose a digit. */
export function exactNumber(text: string): bigint | number | undefined {
  if (/^-?\d{1,19}$/.test(text)) {
    const integer = BigInt(text);
    if (BigInt.asIntN(64, integer) === integer) return integer;
  }
  const double = Number(text);
  const isSame = Number.isFinite(double) &&
    significand(`${double}`) === significand(text);
  return isSame ? double : undefined;
}
