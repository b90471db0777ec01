/** Unpacks a block of LZ4, which has literal bytes and copies of earlier output in turn. */
import { ByteReader } from "./byte_reader.ts";
import { Misfit } from "./misfit.ts";

/** A block does not have its size. Throws a Misfit if it is damaged, or does not unpack to `size` bytes. */
export function unlz4(block: Uint8Array, size: number): Uint8Array {
  // Each further byte of a length gives at most 255.
  if (size > 255 * block.length) throw damaged();
  const input = new ByteReader(block), out = new Uint8Array(size);
  let at = 0;
  const endOf = (bits: number, least: number): number => {
    let end = at + least + bits;
    for (let more = bits === 15 ? 255 : 0; more === 255; end += more) {
      more = input.byte();
    }
    if (end > size) throw damaged();
    return end;
  };
  for (;;) {
    const token = input.byte(), literalEnd = endOf(token >> 4, 0);
    out.set(input.take(literalEnd - at), at);
    at = literalEnd;
    if (input.at === input.end) break;
    const back = input.byte() | input.byte() << 8;
    if (back === 0 || back > at) throw damaged();
    for (const end = endOf(token & 15, 4); at < end; at++) {
      out[at] = out[at - back]!;
    }
  }
  if (at < size) throw damaged();
  return out;
}

function damaged(): Misfit {
  return new Misfit("is damaged LZ4 data");
}
