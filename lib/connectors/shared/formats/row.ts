/**
 * How a reader passes on its rows. It appends each payload to the bytes of its output, so a row needs
 * no object. Nothing here depends on how a format separates its rows.
 */
import type { BlockBuilder } from "../../../core/records/blocks/block.ts";
import { type ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";
import type { JsonParts } from "../../../core/records/json/json_scan.ts";
import type { TypedColumn } from "../column_types/block_types.ts";
import type { DataType } from "../column_types/data_type.ts";
import type { Log } from "../../../base/log.ts";
import type { JsonOutline } from "./json_outline.ts";

/** A position between two rows: the bytes and the lines before it. */
export interface Position {
  readonly byte: number;
  readonly line: number;
}

export const beginning: Position = { byte: 0, line: 0 };

export interface ByteRange {
  view: DataView;
  start: number;
  end: number;
}

export const noBytes: ByteRange = {
  view: viewOf(new Uint8Array(0)),
  start: 0,
  end: 0,
};

/** The last line of a row, and the position after it. The reader reuses the object and its bytes. */
export interface RowEnd extends Position {
  /** The position of the line's first byte. No other row of the input has the same. */
  readonly start: number;
  /** The original bytes without the line end. Of a line that is too long, only the first ones. */
  readonly raw: ByteRange;
}

/** Turns the plain rows of one input into the lines of blocks. */
export interface LineMaker {
  readonly builder: BlockBuilder;
  /** About the bytes that the payload of a row has besides its line. */
  readonly nameBytes: number;
  /** The columns of the lines since the last call. */
  takeColumns(): readonly TypedColumn[];
}

export interface RowOutput {
  /** Gets the payload of each row: UTF-8, or the original bytes if the row has a fault. */
  readonly payload: ByteWriter;
  /** If true, the reader returns at the next line end. */
  readonly isFull: boolean;
  /** A row of CSV or TSV has `cells`, a mark of `cell_marks.ts`. A reader that has scanned an object in `payload` gives its `members`. */
  endRow(
    end: RowEnd,
    fault?: string,
    cells?: string,
    members?: JsonParts,
  ): void;
  /** Says before the sample and the first row that the input is JSON. Returns true if it wants a sample of that. */
  json?(): boolean;
  /** If set, it gets the payloads of the first rows of CSV, TSV or JSON before `endRow` does. */
  readonly sample?: ((payload: Uint8Array) => void) | undefined;
  /** True if the first chunk has the first lines whole, as that of a file has. With `sample`, it always has. */
  readonly hasWholeStart?: boolean;
  /** If set, a plain row goes there, and ends with `endLine`. */
  readonly lines?: LineMaker | undefined;
  /** A file with a schema has its own maker of lines. The output decides when that becomes its `lines`. */
  offer?(lines: LineMaker): void;
  endLine?(end: RowEnd): void;
  /** Gets the header of a table, so that an unreadable row can be read again after a correction. */
  header?(text: string): void;
  /** Gets the names of the columns of CSV or a sheet, before the first row. */
  columns?(names: readonly string[]): void;
  /** If set, it gets the outline of a JSON input that is one object. `isAuto` is true for the format `auto`. */
  readonly document?:
    | ((outline: JsonOutline, isAuto: boolean) => void)
    | undefined;
  readonly warn?: Log["warn"];
  /** Gets the type of the rows before the first row, if the file has a schema. */
  describe?(type: DataType): Promise<void> | undefined;
  /** The type that the sources of the pipeline have described so far. */
  announced?(): Promise<DataType> | undefined;
  /** Adds metadata to the row that ends next. */
  addMetadata?(metadata: Record<string, string>): void;
}

/** A member of a zip, a sheet of a workbook, or a sheet of a member. */
export interface Part {
  /** Is added to the positions in the part, so that they are positions in the file. */
  readonly offset: number;
  readonly member?: string;
  readonly sheet?: string;
}

/** The output for a file that can have parts. */
export interface PartOutput extends RowOutput {
  /** Gets the names of all members of a zip that are read, before the first row. */
  listMembers?(names: readonly string[]): void;
  /** The next rows are from this part. */
  enter(part: Part): void;
  /** Says that data of the file is in no record, so the file must not be deleted. */
  keepFile(): void;
  readonly warn: Log["warn"];
}

/** Learns that the rows so far take about so many bytes of the stored file. A reader can have fetched far more. */
export type Reached = (byte: number) => void;

/** A row of CSV whose quote is still open at the end of a line. */
export interface OpenQuote {
  /** The position of the row. */
  readonly start: number;
  /** True if most of the later lines have as many fields as a row. */
  readonly looksStray: boolean;
}

/** The reader of one format. `RowReader` describes the members. */
export interface FormatReader {
  readonly nextByte: number;
  readonly hasUnfinishedRow: boolean;
  readonly keptByte?: number;
  readonly openQuote?: OpenQuote | undefined;
  push(bytes: Uint8Array): void;
  dropQuote?(): void;
  finish(): void;
}

/** The position at which a reader begins. */
export interface Start extends Position {
  /** True if the row before it was taken without a line end. */
  readonly isInLine?: boolean;
}

/** Names a part before a fault, such as `member "a.xlsx": sheet "May": `. */
export function partWords({ member, sheet }: Omit<Part, "offset">): string {
  return Object.entries({ member, sheet })
    .map(([kind, name]) => name ? `${kind} ${JSON.stringify(name)}: ` : "")
    .join("");
}
