/** Unpacks a block of Snappy, which has literal bytes and copies of earlier output. */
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

function damaged(): Misfit {
  return new Misfit("is damaged Snappy data");
}
