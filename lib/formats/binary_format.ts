/**
 * The formats whose files have their own schema. A reader jumps around in its file, and a position is
 * the number of rows before it. The code of each format is loaded on first use.
 */
import type { BatchView } from "../data/batch_view.ts";
import { type ByteWriter, viewOf } from "../data/byte_writer.ts";
import type { DataType } from "../table/data_type.ts";
import { DamagedFile, type PageCompression } from "./format.ts";
import type { Schema } from "./message_codec.ts";
import type { RowOutput } from "./row.ts";

export interface BinaryInput {
  readonly size: number;
  /** Returns fewer bytes only at the end of the file. The reader may keep them. */
  readAt(byte: number, length: number): Uint8Array | Promise<Uint8Array>;
}

export interface BinaryFormat {
  /** Differs for a file that replaces this file. It stays the same if rows are appended. */
  checksum(input: BinaryInput): Promise<number>;
  /**
   * Reads the rows after the first `skipped`, in steps. After each step the caller can take rows
   * from `out`, and it must if `out` is full. Throws DamagedFile.
   */
  read(
    input: BinaryInput,
    out: RowOutput,
    skipped: number,
  ): AsyncIterable<void>;
  /** Throws InvalidSchema. Only Parquet can infer its schema, and has a choice of the compression. */
  writer(
    schema: Schema | undefined,
    compression?: PageCompression,
    known?: KnownTypes,
  ): FileWriter;
}

/** The start of an inferred schema: the type of the earlier files, and of the records at their source. */
export interface KnownTypes {
  readonly earlier?: DataType;
  readonly atSource?: DataType;
}

export interface FileWriter {
  /** Appends record `i` in a form that only `file` reads. Throws InvalidArgument if it does not fit. */
  readonly row: (batch: BatchView, i: number, out: ByteWriter) => void;
  /** The whole file with these rows. */
  file(rows: readonly Uint8Array[]): Promise<Uint8Array>;
  /** For an inferred schema: fixes the types of all rows so far, and returns them. Call it before `file`. */
  inferredType?(): DataType;
}

/** The file ends too early. If its writer is still at work, a later read finds the rest. */
export class CutFile extends DamagedFile {}

const known = {
  avro: {
    magic: "Obj\x01",
    module: new URL("./avro/container.ts", import.meta.url),
  },
  // The fifth byte begins a page or the footer. Without it, a text could begin like this.
  parquet: {
    magic: "PAR1\x15",
    module: new URL("./parquet/format.ts", import.meta.url),
  },
} as const;

export type BinaryName = keyof typeof known;
export const binaryNames = Object.keys(known) as readonly BinaryName[];

export function isBinary(format: unknown): format is BinaryName {
  return binaryNames.includes(format as BinaryName);
}

export async function binaryFormat(name: BinaryName): Promise<BinaryFormat> {
  return (await import(known[name].module.href)).format;
}

/**
 * The binary format of a file that begins with these bytes, if it has one. The name counts only for a
 * file that is shorter than the magic bytes, because earlier versions wrote text under any name.
 */
export function binaryNameOf(
  start: Uint8Array,
  fileName: string,
  { format }: { readonly format?: string | undefined },
): BinaryName | undefined {
  if (format !== undefined) return isBinary(format) ? format : undefined;
  const text = String.fromCharCode(...start.subarray(0, 8));
  return binaryNames.find((name) =>
    text.startsWith(known[name].magic) || known[name].magic.startsWith(text) &&
      fileName.toLowerCase().endsWith(`.${name}`)
  );
}

const raw = { view: viewOf(new Uint8Array(0)), start: 0, end: 0 };

/** Ends the row whose payload was appended. `rows` counts it and all rows before it. */
export function endBinaryRow(
  out: RowOutput,
  rows: number,
  fault?: string,
): void {
  out.endRow({ byte: rows, line: rows, start: rows - 1, raw }, fault);
}
