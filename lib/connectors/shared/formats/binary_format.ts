/**
 * The formats whose files have their own schema. A reader jumps around in its file, and a position is
 * the number of rows before it. The code of each format is loaded on first use.
 */
import type { BatchView } from "../../../core/records/batch_view.ts";
import type { ByteWriter } from "../../../core/records/byte_writer.ts";
import {
  DamagedFile,
  formatOfName,
  type InputFormat,
  inputFormat,
  readFormats,
  type ReadOptions,
} from "./format.ts";
import { binaryFault } from "./encoding.ts";
import type { Schema } from "./message_codec.ts";
import {
  noBytes,
  type PartOutput,
  type Reached,
  type RowEnd,
  type RowOutput,
} from "./row.ts";

export interface BinaryInput {
  readonly size: number;
  readonly reached?: Reached;
  /** Returns fewer bytes only at the end of the file. The reader may keep them. */
  readAt(byte: number, length: number): Uint8Array | Promise<Uint8Array>;
}

export interface BinaryReading {
  /** The line of the last row that is skipped. */
  readonly line: number;
  readonly options: ReadOptions;
}

export interface BinaryReader {
  /** Differs for a file that replaces this file. It stays the same if rows are appended. */
  checksum(input: BinaryInput): Promise<number>;
  /**
   * Reads the rows after the first `skipped`, in steps. After each step the caller can take rows
   * from `out`, and it must if `out` is full. Throws DamagedFile.
   */
  read(
    input: BinaryInput,
    out: PartOutput,
    skipped: number,
    reading: BinaryReading,
  ): AsyncIterable<void>;
  /** For a zip: the names of its sheets with data, or of its data files. */
  parts?(
    input: BinaryInput,
    options: ReadOptions,
  ): Promise<{ sheets?: string[]; members?: string[] }>;
}

export interface BinaryFormat extends BinaryReader {
  /** Throws InvalidSchema. */
  writer(schema: Schema): FileWriter;
}

export interface FileWriter {
  /**
   * Appends record `i` in a form that only `file` reads. Throws InvalidArgument if it does not fit, and
   * EncodeAgain if the schema has grown for it.
   */
  readonly row: (batch: BatchView, i: number, out: ByteWriter) => void;
  /** The whole file with these rows. */
  file(rows: readonly Uint8Array[]): Promise<Uint8Array>;
}

/** The rows so far are no longer valid, so the caller must begin the batch again. */
export class EncodeAgain extends Error {}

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

/** A workbook is a zip too. Both are only read. */
const zip = {
  magics: ["PK\x03\x04", "PK\x05\x06"],
  module: new URL("./zip/format.ts", import.meta.url),
};

export type BinaryName = keyof typeof known;
export const binaryNames = Object.keys(known) as readonly BinaryName[];

export type ReaderName = BinaryName | "zip";

export function isBinary(format: unknown): format is BinaryName {
  return binaryNames.includes(format as BinaryName);
}

export async function binaryFormat(name: BinaryName): Promise<BinaryFormat> {
  return (await import(known[name].module.href)).format;
}

export async function binaryReader(name: ReaderName): Promise<BinaryReader> {
  return (await import((name === "zip" ? zip : known[name]).module.href))
    .format;
}

/**
 * The binary format of a file that begins with these bytes, if it has one. The name counts only for a
 * file that is shorter than the magic bytes, because a file can have text under any name. In a zip,
 * `format` is that of the members.
 */
export function binaryNameOf(
  start: Uint8Array,
  fileName: string,
  { format }: { readonly format?: string | undefined },
): ReaderName | undefined {
  const text = String.fromCharCode(...start.subarray(0, 8));
  if (zip.magics.includes(text.slice(0, 4))) return "zip";
  if (format === "xlsx") {
    return binaryFault(start, undefined) ? undefined : "zip";
  }
  if (format && format !== "auto") return isBinary(format) ? format : undefined;
  if (zip.magics[0]!.startsWith(text) && /\.(zip|xls[xm])$/i.test(fileName)) {
    return "zip";
  }
  return binaryNames.find((name) =>
    text.startsWith(known[name].magic) || known[name].magic.startsWith(text) &&
      fileName.toLowerCase().endsWith(`.${name}`)
  );
}

/** The format of a file for which `binaryNameOf` has found none. */
export function textFormat(
  { format }: { readonly format?: string | undefined },
  fileName: string,
): InputFormat {
  if (format === "csv") return inputFormat(format, fileName);
  const named = formatOfName(fileName);
  if (format === "auto" && named === "text") {
    return /\.log\b[^/]*$/i.test(fileName) ? named : "unknown";
  }
  return readFormats.find((each) => each === format) ??
    inputFormat(named, fileName);
}

/** Ends the row whose payload was appended. `rows` counts it and all rows before it. */
export function endBinaryRow(
  out: RowOutput,
  rows: number,
  fault?: string,
): void {
  out.endRow(binaryRowEnd(rows), fault);
}

export function binaryRowEnd(rows: number): RowEnd {
  return { byte: rows, line: rows, start: rows - 1, raw: noBytes };
}
