/** Collects the values of one Parquet column, and makes pages of them. Each page has a checksum. */
import { crc32, gzipSync } from "node:zlib";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import type { PageCompression } from "../format.ts";
import { parquetPagesBytes } from "../limits.ts";
import { snappy } from "../snappy.ts";
import { freeFrame, zstdFrame } from "../zstd.ts";
import { codecNames, Encoding, PageType, Physical } from "./codes.ts";
import type { LeafType } from "./leaf_types.ts";
import { type Fields, writeStruct } from "./thrift.ts";

/** Bytes of the buffers of columns that a writer keeps for its next file. More is freed. */
const parquetSpareBytesMax = 12 * 1024 * 1024;

const packers = {
  gzip: gzipSync,
  snappy,
  zstd: (page: Uint8Array) => zstdFrame(page, false),
};

/** The levels and the values of the page that is being packed. */
const page = new ByteWriter();

/** The buffers of the last file, in the order of its columns. New memory costs more than filling it does. */
const spares: ByteWriter[] = [];
let spareBytes = 0;

function spareWriter(): ByteWriter {
  const spare = spares.shift();
  spareBytes -= spare?.bytes.length ?? 0;
  return spare ?? new ByteWriter();
}

function release(writer: ByteWriter): void {
  const size = writer.bytes.length;
  if (spareBytes + size > parquetSpareBytesMax) return writer.free();
  writer.length = 0;
  spareBytes += size;
  spares.push(writer);
}

/** Levels as runs of equal values. The compression takes care of short runs. */
class Levels {
  readonly #runs = new ByteWriter();
  #level = 0;
  #count = 0;

  add(level: number, count: number): void {
    if (level !== this.#level) this.#endRun();
    this.#level = level;
    this.#count += count;
  }

  moveTo(out: ByteWriter): void {
    this.#endRun();
    out.reserve(4);
    out.view.setInt32(out.length, this.#runs.length, true);
    out.length += 4;
    out.raw(this.#runs.written);
    this.#runs.length = 0;
  }

  #endRun(): void {
    if (this.#count > 0) this.#runs.varint(2 * this.#count).byte(this.#level);
    this.#count = 0;
  }
}

export interface ColumnPlan {
  readonly type: LeafType;
  readonly path: readonly string[];
  /** The highest levels. */
  readonly defined: number;
  readonly repeated: number;
}

export class ColumnWriter {
  /** The plain values of the open page. A boolean has one byte here. */
  readonly values = spareWriter();
  readonly #plan: ColumnPlan;
  readonly #compression: PageCompression;
  readonly #definitions = new Levels();
  readonly #repetitions: Levels | undefined;
  readonly #pages = spareWriter();
  #inPage = 0;
  #count = 0;
  #nulls = 0;
  #unpackedBytes = 0;
  #range: readonly [bigint, bigint] | undefined;

  constructor(plan: ColumnPlan, compression: PageCompression) {
    this.#plan = plan;
    this.#compression = compression;
    this.#repetitions = plan.repeated > 0 ? new Levels() : undefined;
  }

  addLevels(definition: number, repetition: number): void {
    this.#definitions.add(definition, 1);
    this.#repetitions?.add(repetition, 1);
    if (definition < this.#plan.defined) this.#nulls++;
    this.#inPage++;
  }

  /** For rows whose outermost field is null. */
  addNulls(rows: number): void {
    this.#definitions.add(0, rows);
    this.#repetitions?.add(0, rows);
    this.#nulls += rows;
    this.#inPage += rows;
  }

  endPage(): void {
    const { physical, type } = this.#plan.type, { written } = this.values;
    page.length = 0;
    this.#repetitions?.moveTo(page);
    this.#definitions.moveTo(page);
    page.raw(physical === Physical.Boolean ? packedBits(written) : written);
    const isCount = physical === Physical.Int32 || physical === Physical.Int64;
    if (isCount && type.kind !== "uint" && type.kind !== "ulong") {
      this.#widenRange(4 * physical);
    }
    const packed = packers[this.#compression](page.written);
    const start = this.#pages.length;
    writeStruct(this.#pages, {
      1: PageType.Data,
      2: page.length,
      3: packed.length,
      4: crc32(packed) | 0,
      5: {
        1: this.#inPage,
        2: Encoding.Plain,
        3: Encoding.Rle,
        4: Encoding.Rle,
      },
    });
    this.#unpackedBytes += this.#pages.length - start + page.length;
    this.#pages.raw(packed);
    if (this.#compression === "zstd") freeFrame(packed);
    if (page.length > 2 * parquetPagesBytes) page.free();
    this.#count += this.#inPage;
    this.#inPage = this.values.length = 0;
  }

  get packedBytes(): number {
    return this.#pages.length;
  }

  get unpackedBytes(): number {
    return this.#unpackedBytes;
  }

  /** Appends the pages, and returns the column's entry in the footer. It must be the last call. */
  moveTo(file: ByteWriter): Fields {
    const { type: { physical }, path } = this.#plan,
      start = BigInt(file.length);
    file.raw(this.#pages.written);
    const [min, max] =
      this.#range?.map((value) =>
        new Uint8Array(BigInt64Array.of(value).buffer, 0, 4 * physical)
      ) ?? [];
    const packedBytes = BigInt(this.#pages.length);
    release(this.values);
    release(this.#pages);
    return {
      2: 0n,
      3: {
        1: physical,
        2: [Encoding.Plain, Encoding.Rle],
        3: path,
        4: codecNames.indexOf(this.#compression),
        5: BigInt(this.#count),
        6: BigInt(this.#unpackedBytes),
        7: packedBytes,
        9: start,
        12: { 3: BigInt(this.#nulls), 5: max, 6: min },
      },
    };
  }

  /** With the range of its integers and times, a query can skip the file. */
  #widenRange(width: number): void {
    const { view, length } = this.values;
    if (length === 0) return;
    let least = 0, most = 0;
    for (let at = width; at < length; at += width) {
      if (isLess(view, most, at, width)) most = at;
      else if (isLess(view, at, least, width)) least = at;
    }
    const valueAt = (at: number): bigint =>
      width === 4
        ? BigInt(view.getInt32(at, true))
        : view.getBigInt64(at, true);
    const low = valueAt(least),
      high = valueAt(most),
      [min, max] = this.#range ?? [low, high];
    this.#range = [low < min ? low : min, high > max ? high : max];
  }
}

/** Compares the integers at two positions. */
function isLess(view: DataView, a: number, b: number, width: number): boolean {
  const highA = view.getInt32(a + width - 4, true),
    highB = view.getInt32(b + width - 4, true);
  return highA === highB
    ? view.getUint32(a, true) < view.getUint32(b, true)
    : highA < highB;
}

function packedBits(flags: Uint8Array): Uint8Array {
  const bits = new Uint8Array(flags.length + 7 >> 3);
  for (let n = 0; n < flags.length; n++) bits[n >> 3]! |= flags[n]! << (n & 7);
  return bits;
}
