/**
 * Stores 64-bit values as two 32-bit words, low and high. All values of uint64 are exact, and
 * comparing them creates no bigint. The rows of a PartitionTable consist of these words.
 */

/** Joins the words of a uint64. */
export function uint64Of(low: number, high: number): bigint {
  return high === 0 ? BigInt(low) : BigInt(high) << 32n | BigInt(low);
}

/** Joins the words of a whole number below 2^53. */
export function wholeOf(low: number, high: number): number {
  return high * 0x1_0000_0000 + low;
}

/** Stores a uint64 in `words`, from index `at`. */
export function putUint64(
  words: Uint32Array,
  at: number,
  value: bigint,
): void {
  words[at] = Number(value & 0xffff_ffffn);
  words[at + 1] = Number(value >> 32n);
}

/** Stores a whole number below 2^53 in `words`, from index `at`. */
export function putWhole(words: Uint32Array, at: number, value: number): void {
  words[at] = value >>> 0;
  words[at + 1] = Math.floor(value / 0x1_0000_0000);
}

/**
 * Compares the uint64 values at index `at`. The result is negative if that of `a` is lower, and 0
 * if they are equal.
 */
export function compareUint64(
  a: Uint32Array,
  b: Uint32Array,
  at: number,
): number {
  return a[at + 1]! - b[at + 1]! || a[at]! - b[at]!;
}
