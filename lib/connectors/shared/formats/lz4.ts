/** Packs and unpacks LZ4. A block has literal bytes and copies of earlier output in turn. A frame has blocks. */
import { ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";
import { ByteReader } from "./byte_reader.ts";
import { Misfit } from "./misfit.ts";
import { eachRepeat, repeat } from "./repeats.ts";

const frameMagic = 0x184d_2204;
/** The magic number, independent blocks of 64 KiB without checksums, and the checksum of this choice. */
const frameHead = Uint8Array.of(0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82);
const blockBytes = 64 * 1024;
const frameFlag = { dictionary: 1, sum: 4, size: 8, blockSums: 16 };
/** Marks the size of a block that is not packed. */
const plainBit = 1 << 31;
/** No copy may begin in the last bytes of a block. */
const tailBytes = 12;

/** A block does not have its size. Throws a Misfit if it is damaged, or does not unpack to `size` bytes. */
export function unlz4(block: Uint8Array, size: number): Uint8Array {
  // Each further byte of a length gives at most 255.
  if (size > 255 * block.length) throw damaged();
  const out = new ByteWriter(new Uint8Array(size));
  unpackBlock(new ByteReader(block), out, size);
  if (out.length < size) throw damaged();
  return out.bytes;
}

/** Throws a Misfit if the frames are damaged. It does not verify their checksums. */
export function unlz4Frames(bytes: Uint8Array): Uint8Array {
  const input = new ByteReader(bytes);
  const out = new ByteWriter(new Uint8Array(4 * bytes.length));
  const word = () => input.view.getInt32(input.skip(4), true);
  do {
    if (word() !== frameMagic) throw damaged();
    const flags = input.byte(), sizeMax = 256 << 2 * (input.byte() >> 4 & 7);
    if (flags >> 6 !== 1 || flags & frameFlag.dictionary) throw damaged();
    input.skip(flags & frameFlag.size ? 9 : 1);
    for (let size; (size = word()) !== 0;) {
      const block = input.take(size & ~plainBit);
      if (size & plainBit) out.raw(block);
      else unpackBlock(new ByteReader(block), out, out.length + sizeMax);
      if (flags & frameFlag.blockSums) word();
    }
    if (flags & frameFlag.sum) word();
  } while (input.at < input.end);
  return out.written;
}

export function lz4Frame(bytes: Uint8Array): Uint8Array {
  const out = new ByteWriter().raw(frameHead), zero = new Uint8Array(4);
  for (let at = 0; at < bytes.length; at += blockBytes) {
    const block = bytes.subarray(at, at + blockBytes);
    const start = out.raw(zero).length;
    packBlock(block, out);
    let size = out.length - start;
    if (size >= block.length) {
      out.length = start;
      out.raw(block);
      size = block.length | plainBit;
    }
    out.view.setInt32(start - 4, size, true);
  }
  return out.raw(zero).written;
}

function unpackBlock(input: ByteReader, out: ByteWriter, endMax: number): void {
  for (;;) {
    const token = input.byte(), literals = readLength(input, token >> 4);
    if (out.length + literals > endMax) throw damaged();
    out.range(input.view, input.skip(literals), input.at);
    if (input.at === input.end) return;
    const back = input.byte() | input.byte() << 8;
    const size = 4 + readLength(input, token & 15);
    if (back === 0 || back > out.length || out.length + size > endMax) {
      throw damaged();
    }
    repeat(out, back, size);
  }
}

function packBlock(block: Uint8Array, out: ByteWriter): void {
  const view = viewOf(block);
  const literal = (start: number, end: number, copy: number): void => {
    out.byte(Math.min(end - start, 15) << 4 | Math.min(copy, 15));
    writeLength(out, end - start).range(view, start, end);
  };
  const searched = block.subarray(0, -tailBytes);
  const done = eachRepeat(searched, blockBytes, (start, at, back, size) => {
    literal(start, at, size - 4);
    writeLength(out.byte(back).byte(back >> 8), size - 4);
  });
  literal(done, block.length, 0);
}

/** A token has four bits of a length. From 15 on, further bytes add to it. */
function readLength(input: ByteReader, bits: number): number {
  let length = bits;
  for (let more = bits === 15 ? 255 : 0; more === 255; length += more) {
    more = input.byte();
  }
  return length;
}

function writeLength(out: ByteWriter, length: number): ByteWriter {
  for (let rest = length - 15; rest >= 0; rest -= 255) {
    out.byte(Math.min(rest, 255));
  }
  return out;
}

function damaged(): Misfit {
  return new Misfit("is damaged LZ4 data");
}
