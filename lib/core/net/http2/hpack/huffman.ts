/**
 * The Huffman code of header texts (RFC 7541, section 5.2 and appendix B). The code is canonical:
 * if all bytes are sorted by the length of their code and then by value, their codes count upwards.
 * So the lengths define the whole code.
 */
import { headerTextBytesKept } from "../../limits.ts";
import { byteAt, readLatin1 } from "./latin1.ts";

/** The bytes by the length of their code. The remaining code of 30 ones is not a byte. */
const bytesByBits: readonly (readonly [bits: number, bytes: string])[] = [
  [5, "012aceiost"],
  [6, " %-./3456789=A_bdfghlmnpru"],
  [7, ":BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz"],
  [8, "&*,;XZ"],
  [10, '!"()?'],
  [11, "'+|"],
  [12, "#>"],
  [13, "\0$@[]~"],
  [14, "^}"],
  [15, "<`{"],
  [19, "\\\xc3\xd0"],
  [20, "\x80\x82\x83\xa2\xb8\xc2\xe0\xe2"],
  [21, "\x99\xa1\xa7\xac\xb0\xb1\xb3\xd1\xd8\xd9\xe3\xe5\xe6"],
  [
    22,
    "\x81\x84\x85\x86\x88\x92\x9a\x9c\xa0\xa3\xa4\xa9\xaa\xad\xb2\xb5\xb9\xba\xbb\xbd\xbe\xc4\xc6\xe4\xe8\xe9",
  ],
  [
    23,
    "\x01\x87\x89\x8a\x8b\x8c\x8d\x8f\x93\x95\x96\x97\x98\x9b\x9d\x9e\xa5\xa6\xa8\xae\xaf\xb4\xb6\xb7\xbc\xbf\xc5\xe7\xef",
  ],
  [24, "\t\x8e\x90\x91\x94\x9f\xab\xce\xd7\xe1\xec\xed"],
  [25, "\xc7\xcf\xea\xeb"],
  [26, "\xc0\xc1\xc8\xc9\xca\xcd\xd2\xd5\xda\xdb\xee\xf0\xf2\xf3\xff"],
  [
    27,
    "\xcb\xcc\xd3\xd4\xd6\xdd\xde\xdf\xf1\xf4\xf5\xf6\xf7\xf8\xfa\xfb\xfc\xfd\xfe",
  ],
  [
    28,
    "\x02\x03\x04\x05\x06\x07\x08\x0b\x0c\x0e\x0f\x10\x11\x12\x13\x14\x15\x17\x18\x19\x1a\x1b\x1c\x1d\x1e\x1f\x7f\xdc\xf9",
  ],
  [30, "\n\r\x16"],
];

const codes = new Uint32Array(256);
const codeBits = new Uint8Array(256);

/** Number of decoder states: the inner nodes of the code tree, and one for invalid texts. */
const states = 257;
const invalid = states - 1;
/**
 * For each state and the next 4 bits: the next state. If a byte ends there, also `hasByte` and the
 * byte.
 */
const steps = new Uint32Array(states * 16);
const hasByte = 0x100;
/** States in which a text may end: after up to 7 bits of padding, which are ones. */
const isEnd = new Uint8Array(states);
buildTables();

function buildTables(): void {
  // The branches of each inner node, for a 0 and a 1. A branch leads to another node, or to
  // `states` plus a byte.
  const next = new Uint16Array(states * 2);
  next.fill(invalid);
  let nodes = 1;
  let code = 0;
  let bitsBefore = 0;
  for (const [bits, bytes] of bytesByBits) {
    code <<= bits - bitsBefore;
    bitsBefore = bits;
    for (let i = 0; i < bytes.length; i++, code++) {
      const byte = bytes.charCodeAt(i);
      codes[byte] = code;
      codeBits[byte] = bits;
      let node = 0;
      for (let bit = bits - 1; bit > 0; bit--) {
        const branch = 2 * node + (code >>> bit & 1);
        if (next[branch] === invalid) next[branch] = nodes++;
        node = next[branch]!;
      }
      next[2 * node + (code & 1)] = states + byte;
    }
  }
  for (let state = 0; state < states; state++) {
    for (let bits = 0; bits < 16; bits++) {
      let node = state;
      let found = 0;
      for (let bit = 3; bit >= 0; bit--) {
        node = next[2 * node + (bits >>> bit & 1)]!;
        if (node < states) continue;
        found = hasByte | node - states;
        node = 0;
      }
      steps[state * 16 + bits] = node << 16 | found;
    }
  }
  for (let padding = 0, node = 0; padding < 8; padding++) {
    isEnd[node] = 1;
    node = next[2 * node + 1]!;
  }
}

const kept = new Uint8Array(2 * headerTextBytesKept);

/** Decodes the text in a range of `block`. Undefined if it is malformed. */
export function decodeHuffman(
  block: Uint8Array,
  start: number,
  end: number,
): string | undefined {
  // The shortest codes have 5 bits.
  const bytesMax = 2 * (end - start);
  const bytes = bytesMax <= kept.length ? kept : new Uint8Array(bytesMax);
  let length = 0;
  let state = 0;
  for (let i = start; i < end; i++) {
    const byte = block[i]!;
    let step = steps[state << 4 | byte >>> 4]!;
    if (step & hasByte) bytes[length++] = step;
    step = steps[step >>> 16 << 4 | byte & 15]!;
    if (step & hasByte) bytes[length++] = step;
    state = step >>> 16;
  }
  return isEnd[state] ? readLatin1(bytes, 0, length) : undefined;
}

/** Number of bytes of the encoded text. */
export function huffmanBytes(text: string): number {
  let bits = 0;
  for (let i = 0; i < text.length; i++) bits += codeBits[byteAt(text, i)]!;
  return Math.ceil(bits / 8);
}

/** Writes the encoded text to `target`, starting at `at`. Returns the index after it. */
export function writeHuffman(
  text: string,
  target: Uint8Array,
  at: number,
): number {
  // At most 7 bits wait for the rest of their byte. Longer codes are written in two parts, so 32
  // bits are enough.
  let waiting = 0;
  let bits = 0;
  const put = (code: number, length: number): void => {
    waiting = waiting << length | code;
    bits += length;
    while (bits >= 8) {
      bits -= 8;
      target[at++] = waiting >>> bits;
    }
  };
  for (let i = 0; i < text.length; i++) {
    const byte = byteAt(text, i);
    const length = codeBits[byte]!;
    if (length > 16) put(codes[byte]! >>> 16, length - 16);
    put(codes[byte]! & 0xffff, Math.min(length, 16));
  }
  if (bits > 0) put((1 << 8 - bits) - 1, 8 - bits);
  return at;
}
