/**
 * Avro's object container files: a header with the schema, and blocks of rows. A block is checked
 * whole before its first row is passed on. A damaged block is one unreadable row, and the next is read.
 */
import { Buffer } from "node:buffer";
import { promisify } from "node:util";
import { crc32, deflateRaw, inflateRawSync } from "node:zlib";
import { crc32c } from "../../../../base/crc32c.ts";
import {
  Code,
  ConveyorError,
  messageOf,
  quote,
} from "../../../../base/errors.ts";
import { nextTurn } from "../../../../base/pause.ts";
import { sameBytes } from "../../../../base/same_bytes.ts";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { requireValue } from "../../../../core/records/tombstone.ts";
import { withKeptBase64 } from "../base64_fields.ts";
import {
  type BinaryFormat,
  type BinaryInput,
  type BinaryReading,
  CutFile,
  endBinaryRow,
  type FileWriter,
} from "../binary_format.ts";
import { ByteReader, CutValue } from "../byte_reader.ts";
import { DamagedFile } from "../format.ts";
import {
  avroBlockBytesMax,
  avroBlockRowsMax,
  binaryReadBytes,
  lineBytesMax,
  outputBytes,
} from "../limits.ts";
import { branchesName, type Schema, typeNamesOf } from "../message_codec.ts";
import { InvalidSchema, Misfit } from "../misfit.ts";
import type { RowOutput } from "../row.ts";
import { unsnappy } from "../snappy.ts";
import { exactJson } from "../typed_values.ts";
import { unzstd } from "../zstd.ts";
import { branchesText } from "./branches.ts";
import { avroDataType } from "./data_type.ts";
import { avroReader, type Read } from "./decoder.ts";
import { writeAvro } from "./encoder.ts";
import { type AvroType, avroType } from "./schema.ts";

/** Bytes of rows after which a writer of an Avro file begins the next block. */
const avroBlockBytes = 256 * 1024;

const magic = Buffer.from("Obj\x01");
const syncBytes = 16;
const bounded = { maxOutputLength: avroBlockBytesMax };

const codecs = new Map<string, (block: Uint8Array) => Uint8Array>([
  ["null", (block) => block],
  ["deflate", (block) => inflateRawSync(block, bounded)],
  ["zstandard", (block) => unzstd(block, avroBlockBytesMax)],
  ["snappy", (block) => {
    const rows = unsnappy(block.subarray(0, -4), avroBlockBytesMax);
    const sum = Buffer.from(block.subarray(-4)).readUInt32BE();
    if (crc32(rows) === sum) return rows;
    throw new Misfit("has a wrong checksum");
  }],
]);

export const format: BinaryFormat = {
  // The marker is random, but a few writers always use the same.
  async checksum(input) {
    const file = new Window(input), { sync } = await file.next(headerIn);
    const first = await file.next((bytes) => blockIn(bytes, sync));
    return crc32c(first.packed, crc32c(sync));
  },
  read,
  writer,
};

/** Parses one part of a file after the other, and reads more if a part goes beyond its bytes. */
class Window {
  readonly #input: BinaryInput;
  #bytes = new ByteReader(new Uint8Array(0));
  /** The position of `#bytes` in the file. */
  #start = 0;

  constructor(input: BinaryInput) {
    this.#input = input;
  }

  get position(): number {
    return this.#start + this.#bytes.at;
  }

  async next<T>(parse: (bytes: ByteReader) => T): Promise<T> {
    for (const { position } = this;;) {
      try {
        return parse(this.#bytes);
      } catch (error) {
        if (!(error instanceof Misfit)) throw error;
        const part = position === 0 ? "header" : `block at byte ${position}`;
        const had = this.#bytes.bytes.subarray(position - this.#start);
        if (!(error instanceof CutValue)) {
          throw new DamagedFile(`the Avro ${part} ${error.message}`);
        }
        if (had.length >= avroBlockBytesMax) {
          throw new DamagedFile(`the Avro ${part} ${tooLarge}`);
        }
        const from = position + had.length;
        const more = await this.#input.readAt(
          from,
          Math.min(
            Math.max(binaryReadBytes, had.length),
            this.#input.size - from,
          ),
        );
        if (more.length === 0) {
          throw new CutFile(`the file ends inside the Avro ${part}`);
        }
        this.#start = position;
        this.#bytes = new ByteReader(
          new ByteWriter(new Uint8Array(had.length + more.length))
            .raw(had).raw(more).bytes,
        );
      }
    }
  }
}

const tooLarge = `is larger than ${avroBlockBytesMax >> 20} MiB`;

function headerIn(
  input: ByteReader,
): {
  readonly entries: ReadonlyMap<string, string>;
  readonly sync: Uint8Array;
} {
  if (!sameBytes(input.take(magic.length), magic)) {
    throw new Misfit('does not begin with "Obj"');
  }
  const text = (): string => Buffer.from(sizedIn(input)).toString();
  const entries = new Map<string, string>();
  for (let count; (count = input.count()) !== 0;) {
    if (count < 0) input.long();
    for (let n = Math.abs(count); n > 0; n--) entries.set(text(), text());
  }
  return { entries, sync: input.take(syncBytes).slice() };
}

function blockIn(
  input: ByteReader,
  sync: Uint8Array,
): { readonly count: number; readonly packed: Uint8Array } {
  const count = input.count();
  if (count < 0 || count > avroBlockRowsMax) {
    throw Misfit.of(`must have 0 to ${avroBlockRowsMax} rows`, count);
  }
  const packed = sizedIn(input);
  if (sameBytes(input.take(syncBytes), sync)) return { count, packed };
  throw new Misfit("does not end with the marker of the file");
}

function sizedIn(input: ByteReader): Uint8Array {
  const size = input.count();
  if (size < 0) throw Misfit.of("has a negative size", size);
  if (size > avroBlockBytesMax) throw new Misfit(tooLarge);
  return input.take(size);
}

async function* read(
  input: BinaryInput,
  out: RowOutput,
  skipped: number,
  { options }: BinaryReading,
): AsyncGenerator<void> {
  const file = new Window(input), { entries, sync } = await file.next(headerIn);
  const codec = entries.get("avro.codec") ?? "null", unpack = codecs.get(codec);
  if (!unpack) {
    throw new DamagedFile(
      `the Avro codec must be one of ${[...codecs.keys()].join(", ")}, found ${
        quote(codec)
      }`,
    );
  }
  const schema = await withKeptBase64(
    {
      type: "avro",
      text: entries.get("avro.schema") ?? "",
      references: new Map(),
      mapping: { base64: options.avro_base64 },
    },
    (each) => avroDataType(rowType(each)),
    () => out.announced?.(),
  );
  const type = rowType(schema);
  const readRow = avroReader(type);
  await out.describe?.(avroDataType(type));
  for (let rows = 0; file.position < input.size;) {
    const { position } = file, before = rows;
    const { count, packed } = await file.next((bytes) => blockIn(bytes, sync));
    if ((rows += count) <= skipped && (count > 0 || rows < skipped)) continue;
    const rowBytes = (file.position - position) / (count || 1);
    const report = (row: number) =>
      input.reached?.(position + (row - before) * rowBytes);
    report(Math.max(before, skipped));
    let block: ByteReader;
    try {
      block = await checked(unpack(packed), count, readRow);
    } catch (error) {
      const fault = `the Avro block at byte ${position} is damaged: ${
        reasonOf(error)
      }`;
      if (count === 0) throw new DamagedFile(fault);
      out.payload.raw(packed.subarray(0, lineBytesMax));
      yield endBinaryRow(out, rows, `${fault}. It has ${count} rows`);
      continue;
    }
    for (let row = before + 1; row <= rows; row++) {
      const { payload } = out, start = payload.length;
      block.limit(payload);
      readRow(block, payload, 0);
      if (row > skipped && block.branches?.length) {
        const { bytes, length } = payload;
        out.addMetadata?.({
          [branchesName]: branchesText(bytes, start, length, block.branches),
        });
      }
      if (row <= skipped) payload.length = start;
      else endBinaryRow(out, row);
      if (out.isFull) yield report(row);
    }
    report(rows);
  }
}

function rowType(schema: Schema): AvroType {
  try {
    return avroType(schema);
  } catch (error) {
    if (!(error instanceof InvalidSchema)) throw error;
    throw new DamagedFile(`its Avro schema is invalid: ${error.message}`);
  }
}

/** Most codecs have no checksum. After a damaged row, the next rows could be read with wrong values. */
async function checked(
  { buffer, byteOffset, length }: Uint8Array,
  count: number,
  readRow: Read,
): Promise<ByteReader> {
  const block = new ByteReader(new Uint8Array(buffer, byteOffset, length));
  const json = new ByteWriter();
  for (let n = 0, work = 0; n < count; n++) {
    json.length = 0;
    block.limit(json);
    readRow(block, json, 0);
    block.requireRoom(json, 0);
    if ((work += json.length) < 8 * outputBytes) continue;
    work = 0;
    await nextTurn();
  }
  if (block.at < block.end) throw new Misfit("has bytes after its last row");
  block.at = 0;
  return block;
}

function reasonOf(error: unknown): string {
  if (error instanceof Misfit) return error.sentence;
  return Object(error).code === "ERR_BUFFER_TOO_LARGE"
    ? `unpacked, it ${tooLarge}`
    : messageOf(error);
}

function writer(schema: Schema): FileWriter {
  const type = avroType(schema), head = new ByteWriter().raw(magic).byte(4);
  for (const text of ["avro.schema", schema.text, "avro.codec", "deflate"]) {
    head.varint(2 * Buffer.byteLength(text)).text(text);
  }
  head.byte(0);
  return {
    row(batch, i, out) {
      requireValue(batch, i);
      const json = batch.payload(i);
      try {
        const names = typeNamesOf(batch, i), { mapping } = schema;
        writeAvro(type, exactJson(json), out, { json, names, mapping });
      } catch (error) {
        if (!(error instanceof Misfit)) throw error;
        throw new ConveyorError(
          Code.InvalidArgument,
          `The payload does not fit the Avro schema: ${error.sentence}`,
        );
      }
    },
    async file(rows) {
      const sync = crypto.getRandomValues(new Uint8Array(syncBytes));
      const out = new ByteWriter().raw(head.written).raw(sync);
      const block = new ByteWriter();
      for (let n = 0, first = 0; n < rows.length;) {
        block.raw(rows[n++]!);
        if (block.length < avroBlockBytes && n < rows.length) continue;
        const packed = await promisify(deflateRaw)(block.written);
        out.varint(2 * (n - first)).varint(2 * packed.length).raw(packed);
        out.raw(sync);
        [first, block.length] = [n, 0];
      }
      return out.written;
    },
  };
}
