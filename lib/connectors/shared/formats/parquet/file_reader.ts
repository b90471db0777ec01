/**
 * Reads a Parquet file by row groups, and each group page by page. A bad value costs its row. A damaged
 * page costs the rest of its group, which becomes one unreadable row. The next group is read.
 */
import { crc32 } from "node:zlib";
import { nextTurn } from "../../../../base/pause.ts";
import { sameBytes } from "../../../../base/same_bytes.ts";
import { viewOf } from "../../../../core/records/byte_writer.ts";
import {
  type BinaryInput,
  binaryRowEnd,
  CutFile,
  endBinaryRow,
} from "../binary_format.ts";
import { ByteReader } from "../byte_reader.ts";
import { DamagedFile } from "../format.ts";
import {
  decodedBytesMax,
  parquetFooterBytesMax,
  parquetRangeBytes,
  readChunkBytes,
} from "../limits.ts";
import { Misfit } from "../misfit.ts";
import type { RowOutput } from "../row.ts";
import { ParquetLines } from "./block_lines.ts";
import { magic } from "./codes.ts";
import {
  bytesAt,
  ColumnReader,
  type GroupInput,
  rangeOf,
} from "./column_reader.ts";
import { parquetDataType } from "./data_type.ts";
import { fileSchema } from "./file_schema.ts";
import { assembler, disagreement } from "./row_assembly.ts";
import { Struct } from "./thrift.ts";

/** Bytes that all columns of a larger row group fetch ahead. */
const parquetWindowsBytes = 16 * 1024 * 1024;

export async function checksum(input: BinaryInput): Promise<number> {
  const start = await input.readAt(0, Math.min(input.size, readChunkBytes));
  return crc32(await footerOf(input).catch(damagedFooter), crc32(start));
}

export async function* read(
  input: BinaryInput,
  out: RowOutput,
  skipped: number,
  omitsNulls = false,
): AsyncGenerator<void> {
  const { schema, groups, groupAt } = await footerOf(input).then(parsed).catch(
    damagedFooter,
  );
  await out.describe?.(parquetDataType(schema.row, schema.leaves));
  const lines = ParquetLines.of(schema.row, schema.leaves);
  if (lines) out.offer?.(lines);
  const total = groups.reduce((sum, { count }) => sum + count, 0);
  const report = (rows: number) =>
    input.reached?.(input.size * rows / (total || 1));
  report(skipped);
  let before = 0;
  for (const [n, { at, count }] of groups.entries()) {
    if (count > 0 && before + count > skipped) {
      const group = {
        schema,
        lines,
        omitsNulls,
        before,
        count,
        done: Math.max(0, skipped - before),
      };
      try {
        const columns = await columnsOf(groupAt(at), schema, input);
        for await (const _ of rowsOf(group, columns, out)) {
          yield report(before + group.done);
        }
      } catch (error) {
        if (!(error instanceof Misfit)) throw error;
        const fault = `the Parquet row group ${
          n + 1
        } is unreadable: ${error.sentence}`;
        yield endBinaryRow(
          out,
          before + count,
          `${fault}. It has ${count - group.done} unread rows`,
        );
      }
    }
    before += count;
  }
  report(total);
}

export async function footerOf(input: BinaryInput): Promise<Uint8Array> {
  const { size } = input;
  const end = size < 12 ? undefined : await bytesAt(input, size - 8, 8);
  if (!end || !sameBytes(end.subarray(4), magic)) {
    throw new CutFile("the file does not end with a Parquet footer");
  }
  const length = viewOf(end).getUint32(0, true);
  if (length > parquetFooterBytesMax) {
    throw new Misfit(`is larger than ${parquetFooterBytesMax >> 20} MiB`);
  }
  return await bytesAt(input, size - 8 - length, length);
}

export function damagedFooter(error: unknown): never {
  throw error instanceof Misfit
    ? new DamagedFile(`the Parquet footer ${error.message}`)
    : error;
}

type FileSchema = ReturnType<typeof fileSchema>;

interface Footer {
  readonly schema: FileSchema;
  readonly groups: readonly { readonly at: number; readonly count: number }[];
  /** A group is parsed when it is read, because the objects of all groups would be large. */
  groupAt(at: number): Struct;
}

function parsed(bytes: Uint8Array): Footer {
  const input = new ByteReader(bytes), footer = new Struct(input, 4);
  if (footer.has(8)) throw new Misfit("has encrypted columns");
  const groupAt = (at: number): Struct =>
    new Struct(Object.assign(input, { at }));
  const groups = footer.positions(4).map((at) => ({
    at,
    count: groupAt(at).count(3),
  }));
  const rows = groups.reduce((sum, { count }) => sum + count, 0);
  if (rows !== footer.count(3) || !Number.isSafeInteger(rows)) {
    throw new Misfit("has another number of rows than its row groups");
  }
  return { schema: fileSchema(footer), groups, groupAt };
}

async function columnsOf(
  group: Struct,
  { leaves }: FileSchema,
  file: BinaryInput,
): Promise<readonly ColumnReader[]> {
  const chunks = group.structs(1);
  if (chunks.length !== leaves.length) {
    throw new Misfit("has other columns than the schema");
  }
  if (chunks.some((chunk) => chunk.has(1) && chunk.text(1) !== "")) {
    throw new Misfit("has columns in another file");
  }
  const metas = chunks.map((chunk) => chunk.struct(3)),
    ranges = metas.flatMap(rangeOf);
  const start = Math.min(...ranges), length = Math.max(...ranges) - start;
  // A small group needs one request, and not one for each column.
  const whole = length <= parquetRangeBytes &&
    await bytesAt(file, start, length);
  const input: GroupInput = {
    size: file.size,
    readAt: (byte, length) =>
      whole
        ? whole.subarray(byte - start, byte - start + length)
        : file.readAt(byte, length),
    windowBytes: whole
      ? length
      : Math.ceil(parquetWindowsBytes / Math.max(8, leaves.length)),
    heldBytes: 0,
  };
  return leaves.map((leaf, n) => new ColumnReader(leaf, metas[n]!, input));
}

interface Group {
  readonly schema: FileSchema;
  readonly lines: ParquetLines | undefined;
  readonly omitsNulls: boolean;
  /** The rows of the earlier groups. */
  readonly before: number;
  readonly count: number;
  /** The rows of this group that were passed on. */
  done: number;
}

async function* rowsOf(
  group: Group,
  columns: readonly ColumnReader[],
  out: RowOutput,
): AsyncGenerator<void> {
  const assemble = assembler(group.schema.row, columns, group.omitsNulls);
  const lists = columns.filter(({ leaf }) => leaf.repeated > 0);
  const lines = columns.every(({ count }) => count === group.count) &&
    group.lines;
  const readRow = (row: number): void => {
    if (lines && lines === out.lines && lines.addRow(columns)) {
      return out.endLine!(binaryRowEnd(group.before + (group.done = row)));
    }
    const { payload } = out, start = payload.length;
    let fault: string | undefined;
    try {
      assemble(payload, start + decodedBytesMax);
      for (const { rowsBegun, repetition } of lists) {
        if (rowsBegun !== row || repetition > 0) throw disagreement();
      }
      if (row === group.count && !columns.every(({ isAtEnd }) => isAtEnd)) {
        throw new Misfit("is followed by values that belong to no row");
      }
    } catch (error) {
      payload.length = start;
      if (
        !(error instanceof Misfit) ||
        lists.some(({ rowsBegun }) => rowsBegun > row)
      ) throw error;
      for (const column of columns) column.passRows(row);
      fault = `the Parquet row is unreadable: ${error.sentence}`;
    }
    endBinaryRow(out, group.before + (group.done = row), fault);
  };
  for (let row = 0; row < group.count; await nextTurn()) {
    let loaded = group.count;
    for (const column of columns) {
      try {
        loaded = Math.min(loaded, await column.load(row));
      } catch (error) {
        throw Misfit.at(column.leaf.path, error);
      }
    }
    if (row < group.done) {
      row = Math.min(loaded, group.done);
      for (const column of columns) column.passRows(row);
    }
    while (row < loaded) {
      readRow(++row);
      if (out.isFull) yield;
    }
  }
}
