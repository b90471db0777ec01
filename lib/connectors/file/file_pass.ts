/** The reading of one content of a file from a bookmark on: its reader, its records and their bookmarks. */
import type { InputFormat } from "../shared/formats/format.ts";
import type { Position, RowEnd } from "../shared/formats/row.ts";
import { RowReader } from "../shared/formats/row_reader.ts";
import type { ReadRows, StageContext } from "../shared/contract/contract.ts";
import { FileRecords } from "../shared/files/file_records.ts";
import type { RowMark } from "../shared/files/pending_rows.ts";
import type { FolderColumns } from "../shared/files/folder_columns.ts";
import { type FileSettings, hasEvents } from "./definition.ts";
import {
  type Bookmark,
  bookmarkText,
  type FileNotes,
  type OpenEvents,
} from "./file_cursor.ts";
import { startAt } from "./last_row.ts";
import { fileCheckBytes } from "./limits.ts";
import { LogEvents } from "./log_events.ts";
import { QuoteWait } from "./quote_wait.ts";

/** What a source gives to each file that it opens. */
export interface FileContext {
  readonly options: FileSettings;
  readonly stage: StageContext;
  readonly folders: FolderColumns | undefined;
  /** As in a bookmark. */
  readonly partition: number;
}

export interface PassParts extends FileContext {
  readonly path: string;
  readonly format: InputFormat;
  /** Absent for a compressed file, whose positions are not those of the disk. */
  readonly plain: Deno.FsFile | undefined;
  readonly checksumOf: (end: RowEnd) => number;
}

export class FilePass {
  readonly from: Bookmark;
  readonly reader: RowReader;
  readonly records: FileRecords;
  readonly events: LogEvents | undefined;
  readonly #checkedMax: number;
  /** Only a followed file has no end that decides about an open quote. */
  readonly #quoteWait: QuoteWait | undefined;

  constructor(from: Bookmark, parts: PassParts) {
    const { path, format, options: settings, stage, plain, checksumOf } = parts;
    const name = from.origin ?? `${from.id}:${from.generation}`;
    const keys = { name, checksumOf };
    this.from = { ...from, partition: parts.partition };
    this.records = new FileRecords(
      path,
      settings,
      keys,
      stage,
      format.startsWith("text") ? undefined : parts.folders,
    );
    this.#checkedMax = plain ? fileCheckBytes : 0;
    if (settings.follow) {
      this.#quoteWait = new QuoteWait(settings.last_line_after);
    }
    if (hasEvents(settings)) {
      this.events = new LogEvents(
        this.records,
        from,
        path,
        settings,
        stage.log,
      );
    }
    const first = (from.open ?? []).reduce<Position>(
      (first, each) => each && each.byte < first.byte ? each : first,
      from,
    );
    this.reader = new RowReader(
      this.events ?? format,
      settings,
      this.events ?? this.records,
      plain ? startAt(plain, first) : first,
    );
  }

  /** Returns true if an open quote now counts as stray. The lines after it must then be read again. */
  dropsQuote(nowMs: number, quietMs: number): boolean {
    const { reader } = this;
    if (!this.#quoteWait?.isOver(reader.openQuote, nowMs, quietMs)) {
      return false;
    }
    reader.dropQuote();
    return true;
  }

  /** The bookmark after the last record. */
  bookmark(notes: FileNotes): Bookmark {
    const { last } = this.records;
    return last
      ? bookmarkAt(
        this.from,
        last,
        this.#checkedMax,
        notes,
        this.events?.lastOpen,
      )
      : { ...this.from, ...notes };
  }

  /** Removes the records so far. `others` is the source's cursor without the bookmark of this file. */
  take(others: string, notes: FileNotes): readonly ReadRows[] {
    const { from } = this, checkedMax = this.#checkedMax;
    const open = this.events?.takeOpen();
    return this.records.take((mark, i) =>
      others +
      bookmarkText(bookmarkAt(from, mark, checkedMax, notes, open?.[i]))
    );
  }
}

function bookmarkAt(
  { id, generation, origin, partition }: Bookmark,
  { length, ...mark }: RowMark,
  checkedMax: number,
  notes: FileNotes,
  open: OpenEvents | undefined,
): Bookmark {
  const checked = Math.min(length, checkedMax);
  return {
    id,
    generation,
    origin,
    partition,
    open,
    checked,
    ...mark,
    ...notes,
  };
}
