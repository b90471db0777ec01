/**
 * Joins Parquet files of this writer that have the same schema. Its pages need no dictionary, so the pages
 * of several files are copied as they are into one row group. Queries are slow with small row groups.
 */
import { ByteWriter, viewOf } from "../../../../core/records/byte_writer.ts";
import type { BinaryInput } from "../binary_format.ts";
import { ByteReader } from "../byte_reader.ts";
import { readChunkBytes } from "../limits.ts";
import { magic } from "./codes.ts";
import { bytesAt } from "./column_reader.ts";
import { appendFooter, type FileStyle, noteFields } from "./file_builder.ts";
import { footerOf as footerBytesOf } from "./file_reader.ts";
import { type Fields, readStruct, writeStruct } from "./thrift.ts";

/** Bytes of small files, as stored and unpacked, after which a joined file begins the next row group. */
export const parquetGroupBytes = 16 * 1024 * 1024;
const parquetGroupUnpackedBytes = 128 * 1024 * 1024;

/** The schema with the name and the number of children of each element, and the parts that depend on the rows. */
export type Footer = Fields & {
  readonly 2:
    readonly (Fields & { readonly 4: Uint8Array; readonly 5?: number })[];
  readonly 3: bigint;
  readonly 4: readonly {
    readonly 1: readonly { readonly 3: Column }[];
    readonly 2: bigint;
    readonly 3: bigint;
  }[];
};

/** Its codec, its values, its unpacked and packed bytes, its position, and its statistics. */
type Column = Fields & {
  readonly 4: number;
  readonly 5: bigint;
  readonly 6: bigint;
  readonly 7: bigint;
  readonly 9: bigint;
  readonly 12: {
    readonly 3: bigint;
    readonly 5?: Uint8Array | undefined;
    readonly 6?: Uint8Array | undefined;
  };
};

/**
 * Yields the joined file piece by piece, and holds one row group at a time. Each piece is valid until the
 * next one. `notes` replace the notes of the files.
 */
export async function* joinedFile(
  files: AsyncIterable<Uint8Array>,
  notes?: FileStyle["notes"],
): AsyncGenerator<Uint8Array> {
  const groups: Fields[] = [];
  let last: Footer | undefined, count = 0n, position = magic.length;
  let group = new RowGroup();
  function* endGroup(): Generator<Uint8Array> {
    const chunks: Fields[] = [];
    for (const { column, pages } of group.columns) {
      chunks.push({ 2: 0n, 3: { ...column, 9: BigInt(position) } });
      position += Number(column[7]);
      for (const each of pages) {
        yield each;
        free(each);
      }
    }
    groups.push({ 1: chunks, 2: group.unpackedBytes, 3: group.rows });
    count += group.rows;
    group = new RowGroup();
  }
  yield magic;
  for await (const file of files) {
    last = footerOf(file);
    if (group.hasOtherCodecThan(last)) yield* endGroup();
    group.add(file, last);
    if (group.isFull) yield* endGroup();
  }
  if (group.rows > 0n) yield* endGroup();
  yield appendFooter(new ByteWriter(), {
    ...last,
    3: count,
    4: groups,
    ...notes && { 5: noteFields(notes) },
  });
}

/**
 * Yields each row group of a file of this writer as a file, so that a file of any size can be joined. `input` must
 * give new memory to each read.
 */
export async function* groupFiles(
  input: BinaryInput,
): AsyncGenerator<Uint8Array> {
  const footer = readStruct(
    new ByteReader(await footerBytesOf(input)),
  ) as Footer;
  const file = new ByteWriter();
  // A file without rows still has a schema.
  if (footer[4].length === 0) yield appendFooter(file.raw(magic), footer);
  for (const group of footer[4]) {
    const columns = group[1].map(({ 3: column }) => column);
    const start = columns[0]![9], end = columns.at(-1)![9] + columns.at(-1)![7];
    const shift = BigInt(magic.length) - start;
    const chunks = columns.map((each) => ({
      3: { ...each, 9: each[9] + shift },
    }));
    file.length = 0;
    file.raw(magic).reserve(Number(end - start));
    for (let at = Number(start); at < end; at += readChunkBytes) {
      const size = Math.min(readChunkBytes, Number(end) - at);
      const chunk = await bytesAt(input, at, size);
      file.raw(chunk);
      free(chunk);
    }
    yield appendFooter(file, { ...footer, 4: [{ ...group, 1: chunks }] });
  }
  file.free();
}

export class RowGroup implements Disposable {
  readonly columns: { column: Column; readonly pages: Uint8Array[] }[] = [];
  rows = 0n;
  unpackedBytes = 0n;
  #fileBytes = 0;

  get isFull(): boolean {
    return this.#fileBytes >= parquetGroupBytes ||
      this.unpackedBytes >= parquetGroupUnpackedBytes;
  }

  /** The pages of a column in one row group have one codec. */
  hasOtherCodecThan({ 4: [first] }: Footer): boolean {
    const [own] = this.columns;
    return !!own && !!first && own.column[4] !== first[1][0]![3][4];
  }

  add(file: Uint8Array, footer: Footer): void {
    this.#fileBytes += file.length;
    for (const group of footer[4]) {
      this.rows += group[3];
      this.unpackedBytes += group[2];
      for (const [n, { 3: column }] of group[1].entries()) {
        const start = Number(column[9]), own = this.columns[n];
        const pages = file.subarray(start, start + Number(column[7]));
        if (own) own.column = sumOf(own.column, column);
        else this.columns.push({ column, pages: [] });
        this.columns[n]!.pages.push(new Uint8Array(pages));
      }
    }
  }

  [Symbol.dispose](): void {
    for (const { pages } of this.columns) pages.forEach(free);
  }
}

/** The collector would let 64 MiB of such buffers wait. */
function free({ buffer }: Uint8Array): void {
  (buffer as ArrayBuffer).transfer(0);
}

function sumOf(a: Column, b: Column): Column {
  const range = [a[12][5], a[12][6], b[12][5], b[12][6]]
    .filter((limit) => limit !== undefined)
    .sort((x, y) => Number(integerIn(x) - integerIn(y)));
  return {
    ...a,
    5: a[5] + b[5],
    6: a[6] + b[6],
    7: a[7] + b[7],
    12: { 3: a[12][3] + b[12][3], 5: range.at(-1), 6: range[0] },
  };
}

/** Only columns of signed integers have a range. */
function integerIn(bytes: Uint8Array): bigint {
  return bytes.length === 4
    ? BigInt(viewOf(bytes).getInt32(0, true))
    : viewOf(bytes).getBigInt64(0, true);
}

/** Files can be joined if these bytes are equal. */
export function schemaBytes(file: Uint8Array): Uint8Array {
  const rest = { ...footerOf(file), 3: undefined, 4: undefined };
  return writeStruct(new ByteWriter(), rest).written;
}

export function footerStart(file: Uint8Array): number {
  return file.length - 8 - viewOf(file).getUint32(file.length - 8, true);
}

/** Reads a copy, because views into the file would keep all of it in memory. */
export function footerOf(file: Uint8Array): Footer {
  const copy = Uint8Array.from(file.subarray(footerStart(file)));
  return readStruct(new ByteReader(copy)) as Footer;
}
