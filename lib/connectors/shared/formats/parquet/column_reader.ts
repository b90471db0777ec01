/** Reads one column of a Parquet row group. It holds only the pages of the next rows, and the dictionary. */
import { brotliDecompressSync, crc32, gunzipSync } from "node:zlib";
import { messageOf } from "../../../../base/errors.ts";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import type { BinaryInput } from "../binary_format.ts";
import { ByteReader, CutValue } from "../byte_reader.ts";
import {
  parquetHeldBytesMax,
  parquetPageBytesMax,
  parquetPageValuesMax,
  parquetRangeBytes,
} from "../limits.ts";
import { unlz4 } from "../lz4.ts";
import { Misfit } from "../misfit.ts";
import { unsnappy } from "../snappy.ts";
import { unzstd } from "../zstd.ts";
import { codecNames, Encoding, PageType } from "./codes.ts";
import { pageTooLarge, runsIn, type Values, valuesIn } from "./encodings.ts";
import type { Leaf } from "./file_schema.ts";
import { Struct } from "./thrift.ts";

interface Page {
  readonly count: number;
  /** Undefined if all levels are zero. */
  readonly definitions: Uint8Array | undefined;
  readonly repetitions: Uint8Array | undefined;
  readonly values: Values;
  readonly heldBytes: number;
}

/** What the columns of a row group share. */
export interface GroupInput extends BinaryInput {
  /** The bytes that a column asks for at least. */
  readonly windowBytes: number;
  heldBytes: number;
}

const codecs: Record<string, (bytes: Uint8Array, size: number) => Uint8Array> =
  {
    none: (bytes) => bytes,
    snappy: unsnappy,
    gzip: (bytes, size) => gunzipSync(bytes, { maxOutputLength: size }),
    brotli: (bytes, size) =>
      brotliDecompressSync(bytes, { maxOutputLength: size }),
    zstd: (bytes, size) => unzstd(bytes, size, size),
    lz4_raw: unlz4,
  };

/** The range of a column in the file. Some writers give 0 for a page that does not exist. */
export function rangeOf(meta: Struct): readonly [number, number] {
  const start = Math.min(
    meta.count(11, 0) || Infinity,
    meta.count(9) || Infinity,
  );
  return [start, start + meta.count(7)];
}

/** Appends `length` bytes of the file. Throws a Misfit if the file does not have them. */
export async function bytesAt(
  input: BinaryInput,
  start: number,
  length: number,
  before: Uint8Array = new Uint8Array(0),
): Promise<Uint8Array> {
  if (!(start >= 0 && start + length <= input.size)) throw outside();
  let out: ByteWriter | undefined;
  for (let at = start, end = start + length; at < end;) {
    const bytes = await input.readAt(at, Math.min(end - at, parquetRangeBytes));
    if (bytes.length === 0) throw outside();
    if (bytes.length === before.length + length) return bytes;
    out ??= new ByteWriter(new Uint8Array(before.length + length)).raw(before);
    at += bytes.length;
    out.raw(bytes);
  }
  return out?.bytes ?? before;
}

function outside(): Misfit {
  return new Misfit("lies outside of the file");
}

export class ColumnReader {
  readonly leaf: Leaf;
  /** The number of its values and nulls. */
  readonly count: number;
  /** The levels of the next value. Both are -1 after the last loaded value. */
  definition = -1;
  repetition = -1;
  /** The rows whose first value was passed. */
  rowsBegun = 0;
  readonly #input: GroupInput;
  readonly #codec: string;
  readonly #end: number;
  #position: number;
  /** The bytes that were fetched from `#position` on. */
  #window: Uint8Array = new Uint8Array(0);
  #valuesLeft: number;
  #rowsLoaded = 0;
  #dictionary: Values | undefined;
  readonly #pages: Page[] = [];
  /** The next level and the next value in the first page. */
  #level = 0;
  #value = 0;

  constructor(leaf: Leaf, meta: Struct, input: GroupInput) {
    this.leaf = leaf;
    this.#input = input;
    [this.#position, this.#end] = rangeOf(meta);
    this.count = this.#valuesLeft = meta.count(5);
    this.#codec = codecNames[meta.count(4)] ?? "unknown";
    if (meta.count(1) !== leaf.physical) {
      throw new Misfit("has another type than the schema");
    }
  }

  get isAtEnd(): boolean {
    return this.#valuesLeft === 0 && this.#pages.length === 0;
  }

  /** Loads pages until they have more than `rows` whole rows, and returns the number of these rows. */
  async load(rows: number): Promise<number> {
    for (;;) {
      // The last row of a list can go on in the next page.
      const isOpen = this.leaf.repeated > 0 && this.#valuesLeft > 0;
      const whole = this.#rowsLoaded - Number(isOpen);
      if (whole > rows) return whole;
      if (this.#valuesLeft === 0) throw new Misfit("has too few values");
      await this.#loadPage();
      this.#look();
    }
  }

  /** Appends the next value, which is not null. */
  write(out: ByteWriter, write: Leaf["write"] = this.leaf.write): unknown {
    const { source, starts, ends } = this.#pages[0]!.values, n = this.#value;
    return write(out, source, starts[n]!, ends[n]!);
  }

  next(): void {
    const page = this.#pages[0];
    if (page === undefined) throw new Misfit("has too few values");
    if (this.repetition === 0) this.rowsBegun++;
    if (this.definition === this.leaf.defined) this.#value++;
    if (++this.#level === page.count) {
      this.#input.heldBytes -= this.#pages.shift()!.heldBytes;
      this.#level = this.#value = 0;
    }
    this.#look();
  }

  /** Moves to the end of the first `rows` rows, which must be loaded. */
  passRows(rows: number): void {
    while (this.rowsBegun < rows || this.repetition > 0) this.next();
  }

  #look(): void {
    const page = this.#pages[0], at = this.#level;
    this.definition = page === undefined ? -1 : page.definitions?.[at] ?? 0;
    this.repetition = page === undefined ? -1 : page.repetitions?.[at] ?? 0;
  }

  async #fetch(length: number): Promise<void> {
    const had = this.#window, left = this.#end - this.#position;
    if (length <= had.length) return;
    if (length > left) throw new Misfit("ends inside a page");
    const more = Math.min(left, length + this.#input.windowBytes) - had.length;
    this.#window = await bytesAt(
      this.#input,
      this.#position + had.length,
      more,
      had,
    );
  }

  async #header(): Promise<
    { readonly header: Struct; readonly start: number }
  > {
    for (;;) {
      const input = new ByteReader(this.#window);
      try {
        return { header: new Struct(input), start: input.at };
      } catch (error) {
        if (!(error instanceof CutValue) || input.end > parquetRangeBytes) {
          throw error;
        }
        await this.#fetch(input.end + 1);
      }
    }
  }

  async #loadPage(): Promise<void> {
    const { header, start } = await this.#header();
    const type = header.count(1),
      size = header.count(2),
      end = start + header.count(3);
    if (Math.max(size, end - start) > parquetPageBytesMax) throw pageTooLarge();
    await this.#fetch(end);
    const packed = this.#window.subarray(start, end), sum = header.integer(4);
    this.#window = this.#window.subarray(end);
    this.#position += end;
    if (sum !== undefined && (crc32(packed) | 0) !== sum) {
      throw new Misfit("has a page with a wrong checksum");
    }
    const id = [5, undefined, 7, 8][type];
    if (id === undefined) return;
    const own = header.struct(id), count = own.count(1);
    if (count > parquetPageValuesMax) {
      throw new Misfit(
        `has a page of more than ${parquetPageValuesMax} values`,
      );
    }
    this.#hold(size + 10 * count);
    if (type === PageType.Dictionary) {
      this.#dictionary = valuesIn(
        this.#unpacked(packed, size),
        Encoding.Plain,
        count,
        this.leaf,
      );
    } else if (count > 0) {
      if ((this.#valuesLeft -= count) < 0) {
        throw new Misfit("has too many values");
      }
      this.#pages.push(
        this.#decoded(own, type === PageType.DataV2, packed, size),
      );
    }
  }

  #decoded(own: Struct, isV2: boolean, packed: Uint8Array, size: number): Page {
    const { leaf } = this, count = own.count(1);
    let input = isV2 ? new ByteReader(packed) : this.#unpacked(packed, size);
    const levels = (max: number, id: number): Uint8Array | undefined => {
      if (max === 0) return void input.skip(isV2 ? own.count(id + 2) : 0);
      if (!isV2 && own.count(id) !== Encoding.Rle) {
        throw Misfit.of(
          "has an encoding of levels that cannot be read",
          own.count(id),
        );
      }
      const length = isV2
        ? own.count(id + 2)
        : input.view.getInt32(input.skip(4), true);
      return runsIn(
        new ByteReader(input.take(length)),
        32 - Math.clz32(max),
        new Uint8Array(count),
      );
    };
    const repetitions = levels(leaf.repeated, 4),
      definitions = levels(leaf.defined, 3);
    if (isV2 && own.flag(7, true)) {
      input = this.#unpacked(packed.subarray(input.at), size - input.at);
    }
    this.#rowsLoaded += occurrences(repetitions, 0, leaf.repeated) ?? count;
    const present = occurrences(definitions, leaf.defined, leaf.defined) ??
      count;
    const values = valuesIn(
      input,
      own.count(isV2 ? 4 : 2),
      present,
      leaf,
      this.#dictionary,
    );
    const isOwn = values.source !== input &&
      values.source !== this.#dictionary?.source;
    const expanded = this.#hold(isOwn ? values.source.end : 0);
    return {
      count,
      definitions,
      repetitions,
      values,
      heldBytes: size + 10 * count + expanded,
    };
  }

  #hold(bytes: number): number {
    if ((this.#input.heldBytes += bytes) <= parquetHeldBytesMax) return bytes;
    throw new Misfit(
      `needs more than ${
        parquetHeldBytesMax >> 20
      } MiB together with the other columns; write smaller pages`,
    );
  }

  #unpacked(packed: Uint8Array, size: number): ByteReader {
    const unpack = codecs[this.#codec];
    if (!unpack) {
      throw Misfit.of(
        `must have one of the codecs ${Object.keys(codecs).join(", ")}`,
        this.#codec,
      );
    }
    let bytes;
    try {
      bytes = size === 0 ? packed.subarray(0, 0) : unpack(packed, size);
    } catch (error) {
      throw error instanceof Misfit
        ? error
        : new Misfit(`cannot be unpacked: ${messageOf(error)}`);
    }
    if (bytes.length !== size) {
      throw new Misfit("has a page of another size than its header says");
    }
    return new ByteReader(new Uint8Array(bytes.buffer, bytes.byteOffset, size));
  }
}

function occurrences(
  levels: Uint8Array | undefined,
  wanted: number,
  max: number,
): number | undefined {
  if (!levels) return undefined;
  let count = 0;
  for (let n = 0; n < levels.length; n++) {
    if (levels[n] === wanted) count++;
    else if (levels[n]! > max) throw new Misfit("has an invalid level");
  }
  return count;
}
