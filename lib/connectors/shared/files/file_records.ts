/** Makes batches of the rows of one file or object, and logs the rows that are unreadable. */
import { decodeUtf8 } from "../../../../proto/utf8.ts";
import { unreadableType } from "../../../base/unreadable_type.ts";
import type { Problem } from "../../../base/problem.ts";
import type { LogFields } from "../../../base/log.ts";
import {
  BatchBuilder,
  NumberedFields,
  sharedFields,
} from "../../../core/records/batch_builder.ts";
import type { BlockShape } from "../../../core/records/blocks/block.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import type { JsonParts } from "../../../core/records/json/json_scan.ts";
import { flatRow } from "../formats/cells/flat_row.ts";
import { type GivenTypes, requireTypes } from "../formats/cells/given_types.ts";
import { RowTyping } from "../formats/cells/row_typing.ts";
import { csvBlockOf } from "../formats/csv_block.ts";
import type { InputFormat } from "../formats/format.ts";
import { uniqueNames } from "../formats/header_names.ts";
import { keptHeaderCharsMax } from "../formats/limits.ts";
import {
  type LineMaker,
  type Part,
  type PartOutput,
  partWords,
  type Reached,
  type RowEnd,
} from "../formats/row.ts";
import { type DataType, unknownType } from "../column_types/data_type.ts";
import { joined } from "../column_types/widening.ts";
import type {
  ReadRecords,
  ReadRows,
  StageContext,
} from "../contract/contract.ts";
import { sourceKey } from "../source/source_key.ts";
import { noteDocument } from "./document_note.ts";
import { EarlierReadings } from "./earlier_readings.ts";
import {
  type FolderColumns,
  FolderTypes,
  type Pairs,
  pairsOf,
} from "./folder_columns.ts";
import {
  PayloadLines,
  PendingRows,
  type RowMark,
  type Run,
} from "./pending_rows.ts";
import { ReadingLog } from "./reading_log.ts";
import { warnOfMissingColumns } from "./types_option.ts";
import { compareTable, type InputTable } from "./unlike_tables.ts";

/** The key of a row is `NAME:START`, or `NAME:START:CHECKSUM`. A cursor also names other files. */
export interface RowKeys {
  readonly name: string;
  readonly checksumOf?: (end: RowEnd) => number;
}

interface RecordOptions {
  readonly record_type: string;
  readonly folder_columns?: boolean | undefined;
  readonly types?: GivenTypes | undefined;
  readonly target_types?: ReadonlyMap<string, DataType> | undefined;
  readonly keep_values?: boolean | undefined;
  readonly flatten?: boolean | undefined;
  /** The answer of `wantsBlocks`. */
  readonly wantsBlocks?: boolean;
}

export class FileRecords implements PartOutput {
  /** True if data of the file is in no record. */
  mustKeepFile = false;
  readonly reached: Reached;
  readonly #recordType: string;
  readonly #file: string;
  readonly #stage: StageContext;
  readonly #keyStart: ByteWriter;
  readonly #checksumOf: RowKeys["checksumOf"];
  #fields: NumberedFields;
  #folders: FolderColumns | undefined;
  /** For the folders inside a zip. Undefined if `folder_columns` is false. */
  readonly #memberTypes: FolderTypes | undefined;
  #memberFolders: FolderColumns | undefined;
  #offset = 0;
  #part: Omit<Part, "offset"> = {};
  readonly #rows: PendingRows;
  /** The names of the header, if the file or its part has one. */
  #names: readonly string[] = [];
  #offered: LineMaker | undefined;
  #faults = 0;
  #typing: RowTyping | undefined;
  readonly #options: RecordOptions;
  #isJson = false;
  /** True if the file or its part is JSON, and its objects become columns. */
  #flattens = false;
  /** What `types` has made of the rows so far, in all parts of the file. */
  #type: DataType | undefined;
  /** True after the first batch with a readable row. */
  #hasCheckedColumns = false;
  #header: { readonly header: string } | undefined;
  /** Undefined after the first readable row of the file or its part. */
  #table: InputTable | undefined = { names: [] };

  constructor(
    file: string,
    options: RecordOptions,
    { name, checksumOf }: RowKeys,
    stage: StageContext,
    folders?: FolderColumns,
  ) {
    const { record_type: recordType, types, folder_columns } = options;
    this.#folders = folders;
    this.#options = options;
    this.#rows = new PendingRows(options.wantsBlocks ?? false);
    if (folder_columns !== false) this.#memberTypes = new FolderTypes();
    const follow = stage.run?.input.file();
    this.reached = (byte) => follow?.(byte, this.#rows.total);
    this.#file = file;
    this.#stage = stage;
    const log = ReadingLog.of(stage.log, types);
    // A router could not know the earlier files after a restart.
    const earlier = stage.run &&
      EarlierReadings.of(stage, options.target_types);
    this.#typing = !types?.size ? undefined : new RowTyping(types, {
      earlier: earlier && ((name) => earlier.get(name)),
      add: (readings) => {
        earlier?.add(readings);
        log.followed(readings, this.#place);
      },
    });
    this.#keyStart = new ByteWriter().raw(sourceKey(stage, `${name}:`));
    this.#checksumOf = checksumOf;
    this.#recordType = recordType;
    this.#fields = new NumberedFields(this.#shared, "line");
  }

  get payload(): ByteWriter {
    return this.#rows.batch.payload;
  }

  get lines(): LineMaker | undefined {
    return this.#rows.lines;
  }

  /** A pipe can begin with less. Its title is then unreadable. */
  get hasWholeStart(): boolean {
    return true;
  }

  get sample(): PartOutput["sample"] {
    const sample = this.#typing?.sample;
    return sample && ((row) => sample(this.#flattens ? flatRow(row) : row));
  }

  get isFull(): boolean {
    return this.#rows.isFull;
  }

  get readableRows(): number {
    return this.#rows.total - this.#faults;
  }

  /** The last row so far. */
  get last(): RowMark | undefined {
    return this.#rows.last;
  }

  offer(lines: LineMaker): void {
    const keepsValues = this.#typing?.isAllAuto ?? true;
    if (this.#options.wantsBlocks && keepsValues) this.#offered = lines;
  }

  endLine(end: RowEnd): void {
    const { builder } = this.lines!, start = end.start + this.#offset;
    const checksum = this.#checksumOf?.(end);
    if (checksum === undefined) builder.end(start, end.line);
    else builder.end(start, checksum, end.line);
    this.#rows.mark(end, this.#offset, checksum ?? 0);
  }

  endRow(
    end: RowEnd,
    fault?: string,
    cells?: string,
    members?: JsonParts,
  ): void {
    const rows = this.#rows;
    // The lines of cells have the types from before this row.
    const mayBeLine = rows.lines instanceof PayloadLines;
    const batch = mayBeLine ? rows.batch : rows.beginRecord();
    const { rowStart } = rows, { fields } = batch;
    if (fault === undefined) {
      if (this.#table) this.#compare(this.#table);
      if (this.#flattens) {
        const row = flatRow(batch.payload.written.subarray(rowStart));
        batch.payload.length = rowStart;
        batch.payload.raw(row);
      }
      this.#memberFolders?.addTo(batch.payload, rowStart, fields);
      this.#folders?.addTo(batch.payload, rowStart, fields);
    }
    if (this.#typing && fault === undefined) {
      if (this.#flattens || this.#folders || this.#memberFolders) {
        members = undefined;
      }
      fault = this.#typing.apply(batch.payload, rowStart, cells, members);
      if (fault !== undefined) fault = `line ${end.line} ${fault}`;
      else if (!this.#typing.leavesCells) cells = undefined;
    }
    if (mayBeLine && fault === undefined) {
      rows.moveToLines();
      return this.endLine(end);
    }
    this.#endRecord(mayBeLine ? rows.beginRecord() : batch, end, fault, cells);
  }

  #endRecord(
    batch: BatchBuilder,
    end: RowEnd,
    fault?: string,
    cells?: string,
  ): void {
    const { line } = end, start = end.start + this.#offset;
    const { idempotencyKey: key, fields } = batch;
    const checksum = this.#checksumOf?.(end) ?? 0;
    key.range(this.#keyStart.view, 0, this.#keyStart.length).decimal(start);
    if (this.#checksumOf) key.byte(0x3a).decimal(checksum);
    if (fault === undefined) this.#fields.write(fields, line);
    else fields.raw(this.#unreadable(fault, line));
    if (cells !== undefined) batch.cells(cells);
    this.#mark(batch, end, checksum);
  }

  /** Ends a record of several lines. `seen` is the last line that was read, which can be a later one. */
  endEvent(
    seen: RowEnd,
    key: string,
    line: number,
    time: { readonly seconds: number; readonly nanos: number } | undefined,
  ): void {
    const { batch } = this.#rows;
    batch.idempotencyKey.raw(this.#keyStart.written).text(key);
    this.#fields.write(batch.fields, line);
    if (time) batch.eventTime(time.seconds, time.nanos);
    this.#mark(batch, seen, this.#checksumOf?.(seen) ?? 0);
  }

  #mark(batch: BatchBuilder, end: RowEnd, checksum: number): void {
    this.#rows.mark(end, this.#offset, checksum);
    batch.end();
  }

  listMembers(names: readonly string[]): void {
    for (const name of names) this.#memberTypes?.add(pairsAbove(name));
  }

  enter({ offset, ...part }: Part): void {
    const pairs = pairsAbove(part.member ?? "");
    this.#memberFolders = pairs.size > 0
      ? this.#memberTypes?.columnsOf(pairs, false)
      : undefined;
    this.#offset = offset;
    this.#rows.dropRun();
    this.#names = [];
    this.#offered = undefined;
    this.#noteTypes();
    this.#part = part;
    this.#isJson = this.#flattens = false;
    this.#header = undefined;
    this.#table = { names: [] };
    this.#typing = this.#typing?.forNextInput(part);
    this.#hasCheckedColumns = false;
    this.#fields = new NumberedFields(this.#shared, "line");
  }

  get #place(): { readonly file: string } {
    return { file: this.#file, ...this.#part };
  }

  /** As in the records of a database. */
  get #ofTable(): Record<string, string> | undefined {
    const { table } = this.#stage;
    return table && { schema: table.schema, table: table.name };
  }

  get #shared(): Pick<BlockShape, "recordType" | "metadata"> {
    const metadata = { ...this.#place, ...this.#ofTable };
    return { recordType: this.#recordType, metadata };
  }

  /** Undefined unless the rows need nothing but the rules of their columns. */
  #newRun(): Run | undefined {
    if (this.#table || this.#folders || this.#memberFolders) return undefined;
    const rows = this.#isJson
      ? this.#options.wantsBlocks && new PayloadLines()
      : this.#offered ??
        csvBlockOf(this.#names, (name) => this.#typing?.settled(name));
    if (!rows) return undefined;
    const shape = {
      ...this.#shared,
      columns: [],
      keyStart: decodeUtf8(this.#keyStart.bytes, 0, this.#keyStart.length)!,
      keyNumbers: this.#checksumOf ? 2 : 1,
      numbered: "line",
    };
    return { rows, shape };
  }

  keepFile(): void {
    this.mustKeepFile = true;
  }

  warn(message: string, details?: LogFields, problem?: Problem): void {
    this.#stage.log.warn(message, { ...this.#place, ...details }, problem);
  }

  json(): boolean {
    const { keep_values, flatten } = this.#options;
    this.#isJson = true;
    this.#flattens = !!flatten;
    if (!keep_values) this.#typing?.judgeValues();
    return !keep_values;
  }

  header(header: string): void {
    this.#typing?.header(header);
    if (header.length <= keptHeaderCharsMax) this.#header = { header };
  }

  columns(names: readonly string[]): void {
    requireTypes(this.#options.types);
    this.#table = { names: this.#names = names };
    this.#typing?.columns(uniqueNames(names));
    for (const name of names) if (name) this.#stage.table?.columns.add(name);
  }

  get document(): PartOutput["document"] {
    const stage = this.#stage;
    return stage.run &&
      ((outline, isAuto) => noteDocument(outline, isAuto, this.#place, stage));
  }

  #compare(table: InputTable): void {
    this.#table = undefined;
    const place = Object.values({ file: this.#file, ...this.#part }).join(": ");
    compareTable(this.#stage, place, table);
  }

  describe(type: DataType): Promise<void> | undefined {
    if (type.kind === "object" && type.fields.length > 0) {
      const names = type.fields.map(([name]) => name);
      this.#table = { names, hasSchema: true };
    }
    const inner = this.#memberFolders?.typeWith(type) ?? type;
    const own = this.#folders?.typeWith(inner) ?? inner;
    return this.#stage.types?.announce(this.#typing?.typeOver(own) ?? own);
  }

  announced(): Promise<DataType> | undefined {
    return this.#stage.types?.load().then(({ atSource }) => atSource);
  }

  addMetadata(metadata: Record<string, string>): void {
    this.#rows.batch.fields.raw(sharedFields({ metadata }));
  }

  /** Announces the columns of the folders, for a file without a schema. A line of text gets none. */
  describeFolders(format: InputFormat): Promise<void> | undefined {
    if (format.startsWith("text")) this.#folders = undefined;
    return this.#folders && this.describe({ kind: "object", fields: [] });
  }

  /** Removes the rows so far, and returns their events. A block is valid until the next row is read. */
  take(cursorAt: (mark: RowMark, i: number) => string): readonly ReadRows[] {
    const events = this.#rows.take(cursorAt, () => this.#newRun());
    if (events.length > 0) this.#noteTypes();
    const type = this.#type;
    return type ? events.map((event) => ({ ...event, type })) : events;
  }

  #noteTypes(): void {
    if (!this.#typing?.hasRows) return;
    this.#type = joined(this.#type ?? unknownType, this.#typing.typeOver());
    // In a set, another table can have the column.
    if (this.#hasCheckedColumns || this.#stage.table) return;
    this.#hasCheckedColumns = true;
    warnOfMissingColumns(this.#typing, this.#stage.log, this.#place);
  }

  /** One unreadable record that stands for the rest of the file. */
  damaged(fault: string, key: string, cursor: string): ReadRecords {
    const batch = new BatchBuilder();
    batch.idempotencyKey.raw(sourceKey(this.#stage, key));
    batch.fields.raw(this.#unreadable(fault));
    batch.end();
    return { kind: "records", batch, cursorAfter: () => cursor };
  }

  /** Returns the fields of the record. */
  #unreadable(fault: string, line?: number): Uint8Array {
    const file = this.#file;
    const error = `Cannot read ${JSON.stringify(file)}: ${
      partWords(this.#part)
    }${fault}`;
    // A wrong option makes every line unreadable, so only the 1st, 10th, 100th, … is logged.
    if (Number.isInteger(Math.log10(++this.#faults))) {
      this.#stage.log.warn(
        "Input is unreadable",
        { error, count: this.#faults },
        { kind: "unreadable" },
      );
    }
    return sharedFields({
      recordType: unreadableType,
      metadata: {
        file,
        ...this.#part,
        ...this.#ofTable,
        ...!!line && { line: `${line}` },
        ...!!line && this.#header,
        ...!!line && this.#folders && { folders: this.#folders.text },
        error,
      },
    });
  }
}

function pairsAbove(member: string): Pairs {
  return pairsOf(member.split("/").slice(0, -1));
}
