// Pure: no I/O, no clock, no randomness.
/**
 * The first 16 bytes of SHA-256 (FIPS 180-4). Two keys with one digest would lose a record, so a quicker
 * hash will not do. The runtime's SHA-256 takes ten times as long for a short key.
 */
import type { ByteWriter } from "../records/byte_writer.ts";

/** Four words, each an int32. */
export interface Digest {
  readonly a: number;
  readonly b: number;
  readonly c: number;
  readonly d: number;
}

const primes: number[] = [];
for (let n = 2; primes.length < 64; n++) {
  if (primes.every((prime) => n % prime !== 0)) primes.push(n);
}
/** The constants are the first 32 bits of the fractions of roots of primes. */
const fraction = (root: number): number => root % 1 * 2 ** 32 | 0;
const initial = Int32Array.from(primes.slice(0, 8).map(Math.sqrt), fraction);
const constants = Int32Array.from(primes.map(Math.cbrt), fraction);

// Shared by all calls.
const state = new Int32Array(8);
const words = new Int32Array(64);

/** Takes all bytes out of `message`. */
export function digestOf(message: ByteWriter): Digest {
  const size = message.length, end = size + 72 & ~63;
  const bytes = message.reserve(end - size), { view } = message;
  bytes[size] = 0x80;
  for (let at = size + 1; at < end - 4; at++) bytes[at] = 0;
  // A key is far below 2^32 bits.
  view.setUint32(end - 4, 8 * size);
  for (let k = 0; k < 8; k++) state[k] = initial[k]!;
  for (let at = 0; at < end; at += 64) addBlock(view, at);
  message.length = 0;
  return { a: state[0]!, b: state[1]!, c: state[2]!, d: state[3]! };
}

export function isSameDigest(x: Digest, y: Digest): boolean {
  return x.a === y.a && x.b === y.b && x.c === y.c && x.d === y.d;
}

function addBlock(view: DataView, at: number): void {
  for (let t = 0; t < 16; t++) words[t] = view.getInt32(at + 4 * t);
  for (let t = 16; t < 64; t++) {
    const x = words[t - 15]!, y = words[t - 2]!;
    words[t] = words[t - 16]! + (turn(x, 7) ^ turn(x, 18) ^ x >>> 3) +
        words[t - 7]! + (turn(y, 17) ^ turn(y, 19) ^ y >>> 10) | 0;
  }
  let a = state[0]!, b = state[1]!, c = state[2]!, d = state[3]!;
  let e = state[4]!, f = state[5]!, g = state[6]!, h = state[7]!;
  for (let t = 0; t < 64; t++) {
    const first = h + (turn(e, 6) ^ turn(e, 11) ^ turn(e, 25)) +
        (e & f ^ ~e & g) + constants[t]! + words[t]! | 0;
    const second = (turn(a, 2) ^ turn(a, 13) ^ turn(a, 22)) +
        (a & b ^ a & c ^ b & c) | 0;
    h = g, g = f, f = e, e = d + first | 0;
    d = c, c = b, b = a, a = first + second | 0;
  }
  state[0]! += a, state[1]! += b, state[2]! += c, state[3]! += d;
  state[4]! += e, state[5]! += f, state[6]! += g, state[7]! += h;
}

/** Rotates to the right. */
function turn(word: number, bits: number): number {
  return word >>> bits | word << 32 - bits;
}
