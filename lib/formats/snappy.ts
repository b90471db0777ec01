/** Packs and unpacks a block of Snappy, which has literal bytes and copies of earlier output. */
import { ByteWriter, viewOf } from "../data/byte_writer.ts";
import { ByteReader } from "./byte_reader.ts";
import { Misfit } from "./misfit.ts";

/** Throws a Misfit if the block is damaged, or larger than `bytesMax` when unpacked. */
export function unsnappy(block: Uint8Array, bytesMax: number): Uint8Array {
  const input = new ByteReader(block), size = Number(input.varint());
  // A copy of three bytes gives at most 64.
  if (size > Math.min(bytesMax, 22 * block.length)) {
    throw Misfit.of(`must unpack to at most ${bytesMax} bytes`, size);
  }
  const out = new Uint8Array(size);
  const number = (count: number): number => {
    let value = 0;
    for (let n = 0; n < count; n++) value += input.byte() * 256 ** n;
    return value;
  };
  let at = 0;
  while (input.at < input.end) {
    const tag = input.byte(), kind = tag & 3, rest = tag >> 2;
    const length = kind === 1
      ? (rest & 7) + 4
      : (kind === 0 && rest >= 60 ? number(rest - 59) : rest) + 1;
    if (length > size - at) throw damaged();
    if (kind === 0) {
      out.set(input.take(length), at);
      at += length;
      continue;
    }
    const back = kind === 1
      ? rest >> 3 << 8 | input.byte()
      : number(2 * kind - 2);
    if (back === 0 || back > at) throw damaged();
    for (const end = at + length; at < end; at++) out[at] = out[at - back]!;
  }
  if (at < size) throw damaged();
  return out;
}

/** Copies each run of four or more bytes that a table of hashes finds in the last 64 KiB. */
export function snappy(bytes: Uint8Array): Uint8Array {
  const view = viewOf(bytes), { length } = bytes;
  const out = new ByteWriter().varint(length), seen = new Int32Array(1 << 14);
  const literal = (start: number, end: number): void => {
    const rest = end - start - 1;
    if (rest < 0) return;
    const count = rest < 60 ? 0 : 39 - Math.clz32(rest) >> 3;
    out.byte((count === 0 ? rest : 59 + count) << 2);
    for (let n = 0; n < count; n++) out.byte(rest >> 8 * n);
    out.range(view, start, end);
  };
  let done = 0;
  for (let at = 1; at + 4 <= length;) {
    const word = view.getInt32(at, true);
    const hash = Math.imul(word, 0x9e37_79b1) >>> 18;
    const back = at - seen[hash]!;
    seen[hash] = at;
    if (back > 0xffff || view.getInt32(at - back, true) !== word) {
      // The steps grow in bytes that do not compress.
      at += 1 + (at - done >> 6);
      continue;
    }
    literal(done, at);
    let size = 4;
    while (
      size < 64 && at + size < length &&
      bytes[at + size] === bytes[at + size - back]
    ) size++;
    out.byte(size - 1 << 2 | 2).byte(back).byte(back >> 8);
    done = at += size;
  }
  literal(done, length);
  return out.written;
}

function damaged(): Misfit {
  return new Misfit("is damaged Snappy data");
}
