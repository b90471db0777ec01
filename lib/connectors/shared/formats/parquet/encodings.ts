/** Decodes the values and the levels of a Parquet page. Each function throws a Misfit for damage. */
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { ByteReader } from "../byte_reader.ts";
import { parquetPageBytesMax } from "../limits.ts";
import { Misfit } from "../misfit.ts";
import { Encoding, Physical } from "./codes.ts";
import type { Leaf } from "./file_schema.ts";

/** Whatever the encoding was, each value is a range with its plain bytes. A boolean has one byte. */
export interface Values {
  readonly source: ByteReader;
  readonly starts: Int32Array;
  readonly ends: Int32Array;
}

export function valuesIn(
  input: ByteReader,
  encoding: number,
  count: number,
  { physical, width }: Leaf,
  dictionary?: Values,
): Values {
  if (count === 0) return plain(input, 0, 0);
  const isBoolean = physical === Physical.Boolean;
  switch (encoding) {
    case Encoding.Plain: {
      if (!isBoolean) return plain(input, count, width);
      const bits = input.take(Math.ceil(count / 8));
      const bytes = new Uint8Array(count).map((_, n) =>
        bits[n >> 3]! >> (n & 7) & 1
      );
      return plain(new ByteReader(bytes), count, 1);
    }
    case Encoding.PlainDictionary:
    case Encoding.RleDictionary:
      return fromDictionary(input, count, dictionary);
    case Encoding.Rle:
      if (!isBoolean) break;
      input.skip(4);
      return plain(
        new ByteReader(runsIn(input, 1, new Uint8Array(count))),
        count,
        1,
      );
    case Encoding.DeltaIntegers:
      if (physical !== Physical.Int32 && physical !== Physical.Int64) break;
      return plain(deltasIn(input, count, width), count, width);
    case Encoding.DeltaLengths:
      if (physical !== Physical.Bytes) break;
      return withLengths(input, count);
    case Encoding.DeltaBytes:
      if (physical < Physical.Bytes) break;
      return withPrefixes(input, count, width);
    case Encoding.StreamSplit: {
      if (width === 0) break;
      const split = input.take(count * width);
      const bytes = split.map((_, at) =>
        split[at % width * count + (at / width | 0)]!
      );
      return plain(new ByteReader(bytes), count, width);
    }
  }
  throw Misfit.of("has an encoding that cannot be read", encoding);
}

/** With a `width` of zero, each value has its length before it. */
function plain(source: ByteReader, count: number, width: number): Values {
  const starts = new Int32Array(count), ends = new Int32Array(count);
  for (let n = 0; n < count; n++) {
    starts[n] = source.skip(
      width || source.view.getInt32(source.skip(4), true),
    );
    ends[n] = source.at;
  }
  return { source, starts, ends };
}

function fromDictionary(
  input: ByteReader,
  count: number,
  dictionary: Values | undefined,
): Values {
  const starts = runsIn(input, input.byte(), new Int32Array(count));
  const ends = new Int32Array(count);
  if (!dictionary) throw new Misfit("has no dictionary");
  for (let n = 0; n < count; n++) {
    const index = starts[n]! >>> 0;
    if (index >= dictionary.starts.length) {
      throw new Misfit("has an index beyond its dictionary");
    }
    starts[n] = dictionary.starts[index]!;
    ends[n] = dictionary.ends[index]!;
  }
  return { source: dictionary.source, starts, ends };
}

/** Fills `out` from runs that either repeat a value or pack values of `bits` bits. */
export function runsIn<T extends Uint8Array | Int32Array>(
  input: ByteReader,
  bits: number,
  out: T,
): T {
  if (bits > 32) throw Misfit.of("must have at most 32 bits for a value", bits);
  for (let n = 0; n < out.length;) {
    const head = Number(input.varint()), isPacked = head % 2 === 1;
    const length = isPacked ? 4 * (head - 1) : head / 2;
    const count = Math.min(length, out.length - n);
    if (isPacked) {
      // Some writers leave out the padding of the last run.
      const start = input.skip(Math.ceil(count * bits / 8));
      for (let k = 0; k < count; k++) {
        out[n + k] = bitsAt(input.bytes, start, k * bits, bits);
      }
    } else {
      const size = bits + 7 >> 3;
      out.fill(
        bitsAt(input.bytes, input.skip(size), 0, 8 * size),
        n,
        n + count,
      );
    }
    n += count;
  }
  return out;
}

/** Up to 32 bits, with the low bit first. */
function bitsAt(
  bytes: Uint8Array,
  start: number,
  bit: number,
  count: number,
): number {
  if (count === 0) return 0;
  let at = start + (bit >>> 3), value = bytes[at]! >> (bit & 7);
  for (let had = 8 - (bit & 7); had < count; had += 8) {
    value |= bytes[++at]! << had;
  }
  return (count < 32 ? value & ~(-1 << count) : value) >>> 0;
}

/** Returns plain integers. The sums wrap around, so they are made in two halves of 32 bits. */
function deltasIn(input: ByteReader, count: number, width: number): ByteReader {
  const blockSize = Number(input.varint()), parts = Number(input.varint());
  const partSize = blockSize / parts;
  if (
    Number(input.varint()) !== count || !(partSize > 0 && partSize % 8 === 0)
  ) {
    throw new Misfit("has an invalid header of deltas");
  }
  const halves = (): [number, number] => {
    const value = BigInt.asUintN(64, BigInt(input.long()));
    return [Number(value & 0xffff_ffffn), Number(value >> 32n)];
  };
  const out = new ByteReader(new Uint8Array(count * width));
  let [low, high] = halves(), n = 0;
  const add = (): void => {
    out.view.setUint32(n * width, low, true);
    if (width === 8) out.view.setUint32(n * 8 + 4, high, true);
    n++;
  };
  for (add(); n < count;) {
    const [minLow, minHigh] = halves();
    for (const bits of input.take(parts)) {
      if (n === count) break;
      if (bits > 64) throw new Misfit("has a delta of more than 64 bits");
      const start = input.skip(partSize * bits / 8);
      for (let k = 0; k < partSize && n < count; k++) {
        low += minLow +
          bitsAt(input.bytes, start, k * bits, Math.min(bits, 32));
        high += minHigh + Math.floor(low / 2 ** 32);
        if (bits > 32) {
          high += bitsAt(input.bytes, start, k * bits + 32, bits - 32);
        }
        low >>>= 0, high >>>= 0;
        add();
      }
    }
  }
  return out;
}

function withLengths(source: ByteReader, count: number): Values {
  const { view } = deltasIn(source, count, 4);
  const starts = new Int32Array(count), ends = new Int32Array(count);
  for (let n = 0; n < count; n++) {
    starts[n] = source.skip(view.getInt32(4 * n, true));
    ends[n] = source.at;
  }
  return { source, starts, ends };
}

/** Each value begins with some bytes of the value before it. */
function withPrefixes(input: ByteReader, count: number, width: number): Values {
  const { view } = deltasIn(input, count, 4), out = new ByteWriter();
  const { starts, ends } = withLengths(input, count);
  for (let n = 0, last = 0; n < count; n++) {
    const shared = view.getUint32(4 * n, true), start = out.length;
    if (shared > start - last) {
      throw new Misfit("has a prefix that is too long");
    }
    out.range(out.view, last, last + shared).range(
      input.view,
      starts[n]!,
      ends[n]!,
    );
    if (out.length > parquetPageBytesMax) throw pageTooLarge();
    if (width > 0 && out.length - start !== width) {
      throw new Misfit("has a value of another size than its type");
    }
    starts[n] = last = start;
    ends[n] = out.length;
  }
  return { source: new ByteReader(out.written), starts, ends };
}

export function pageTooLarge(): Misfit {
  return new Misfit(`has a page of more than ${parquetPageBytesMax >> 20} MiB`);
}
