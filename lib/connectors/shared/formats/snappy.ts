/** Packs and unpacks a block of Snappy, which has literal bytes and copies of earlier output. */
import { ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";
import { ByteReader } from "./byte_reader.ts";
import { Misfit } from "./misfit.ts";
import { eachRepeat, repeat } from "./repeats.ts";

/** Throws a Misfit if the block is damaged, or larger than `bytesMax` when unpacked. */
export function unsnappy(block: Uint8Array, bytesMax: number): Uint8Array {
  const input = new ByteReader(block), size = Number(input.varint());
  // A copy of three bytes gives at most 64.
  if (size > Math.min(bytesMax, 22 * block.length)) {
    throw Misfit.of(`must unpack to at most ${bytesMax} bytes`, size);
  }
  const out = new ByteWriter(new Uint8Array(size));
  const number = (count: number): number => {
    let value = 0;
    for (let n = 0; n < count; n++) value += input.byte() * 256 ** n;
    return value;
  };
  while (input.at < input.end) {
    const tag = input.byte(), kind = tag & 3, rest = tag >> 2;
    const length = kind === 1
      ? (rest & 7) + 4
      : (kind === 0 && rest >= 60 ? number(rest - 59) : rest) + 1;
    if (length > size - out.length) throw damaged();
    if (kind === 0) {
      out.range(input.view, input.skip(length), input.at);
      continue;
    }
    const back = kind === 1
      ? rest >> 3 << 8 | input.byte()
      : kind === 2
      ? input.byte() | input.byte() << 8
      : number(4);
    if (back === 0 || back > out.length) throw damaged();
    repeat(out, back, length);
  }
  if (out.length < size) throw damaged();
  return out.bytes;
}

export function snappy(bytes: Uint8Array): Uint8Array {
  const view = viewOf(bytes), { length } = bytes;
  const out = new ByteWriter().varint(length);
  const literal = (start: number, end: number): void => {
    const rest = end - start - 1;
    if (rest < 0) return;
    const count = rest < 60 ? 0 : 39 - Math.clz32(rest) >> 3;
    out.byte((count === 0 ? rest : 59 + count) << 2);
    for (let n = 0; n < count; n++) out.byte(rest >> 8 * n);
    out.range(view, start, end);
  };
  const done = eachRepeat(bytes, 64, (start, at, back, size) => {
    literal(start, at);
    out.byte(size - 1 << 2 | 2).byte(back).byte(back >> 8);
  });
  literal(done, length);
  return out.written;
}

function damaged(): Misfit {
  return new Misfit("is damaged Snappy data");
}
