// Pure: no I/O, no clock, no randomness.
/**
 * `hash()` of conditions: MurmurHash3 (x86, 32 bits, seed 0). Users split their traffic by it, so its values must never
 * change. A number counts as its decimal text, so the ids 7 and "7" go the same way.
 */
import type { Environment, UnsignedInt } from "@marcbachmann/cel-js/evaluator";

export const hashName = "hash";

const encoder = new TextEncoder();

export function registerHash(environment: Environment): void {
  const ofText = (text: string): bigint => murmur3(encoder.encode(text));
  const byType = {
    string: ofText,
    bytes: murmur3,
    int: (value: bigint) => ofText(`${value}`),
    uint: ({ value }: UnsignedInt) => ofText(`${value}`),
    double: (value: number) => ofText(`${wholeNumber(value)}`),
  };
  for (const [type, call] of Object.entries(byType)) {
    environment.registerFunction(`${hashName}(${type}): int`, call, {
      async: false,
    });
  }
}

/** A fraction has several decimal texts. */
function wholeNumber(value: number): bigint {
  if (Number.isInteger(value)) return BigInt(value);
  throw new Error("hash() takes no fraction");
}

function murmur3(bytes: Uint8Array): bigint {
  let hash = 0;
  let word = 0;
  for (let at = 0; at < bytes.length; at++) {
    word |= bytes[at]! << 8 * (at % 4);
    if (at % 4 < 3) continue;
    hash = Math.imul(rotated(hash ^ scrambled(word), 13), 5) + 0xe6546b64 | 0;
    word = 0;
  }
  hash ^= scrambled(word) ^ bytes.length;
  hash = Math.imul(hash ^ hash >>> 16, 0x85ebca6b);
  hash = Math.imul(hash ^ hash >>> 13, 0xc2b2ae35);
  return BigInt((hash ^ hash >>> 16) >>> 0);
}

function scrambled(word: number): number {
  return Math.imul(rotated(Math.imul(word, 0xcc9e2d51), 15), 0x1b873593);
}

function rotated(word: number, bits: number): number {
  return word << bits | word >>> 32 - bits;
}
