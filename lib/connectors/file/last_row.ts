/** Looks at the row at which the reading of a plain file stops or continues. */
import type { InputFormat, ReadOptions } from "../shared/formats/format.ts";
import { readChunkBytes } from "../shared/formats/limits.ts";
import type { Position, Start } from "../shared/formats/row.ts";
import { RowList } from "../shared/formats/row_list.ts";
import { RowReader } from "../shared/formats/row_reader.ts";
import { readWholeFile } from "../shared/formats/whole_file.ts";
import {
  type FileSourceOptions,
  hasEvents,
  sourceFormat,
} from "./definition.ts";
import { readAt } from "./disk.ts";
import { lastRowOnceQuietMs, lastRowQuietMs } from "./limits.ts";
import type { FoundFile } from "./listing.ts";

export function startAt(file: Deno.FsFile, { byte, line }: Position): Start {
  if (byte === 0) return { byte, line: 0 };
  // In UTF-16, a zero can follow the byte of the line end.
  const last = readAt(file, Math.max(0, byte - 2), Math.min(2, byte))
    .findLast((each) => each !== 0);
  return { byte, line, isInLine: last !== 10 && last !== 13 };
}

/** Without `follow`: true if the writer of a file seems to be done. `ageMs` is its age when it was found. */
export function isQuietEnough(
  { hasGrown }: { readonly hasGrown: boolean },
  quietMs: number,
  ageMs: number,
  givenMs: number | undefined,
): boolean {
  return hasGrown
    ? quietMs >= (givenMs ?? lastRowQuietMs)
    : quietMs + ageMs >= (givenMs ?? lastRowOnceQuietMs);
}

interface ReadFile {
  readonly handle: Deno.FsFile;
  readonly found: FoundFile;
  readonly bookmark: Position;
  readonly size: number;
}

/**
 * A program that buffers its output can pause in the middle of a row for any time. `isUntouched` says
 * that the file is new to the source, and has never grown.
 */
export async function endsWithWholeRow(
  { handle, found, bookmark, size }: ReadFile,
  options: FileSourceOptions,
  isUntouched: boolean,
): Promise<boolean> {
  const format = sourceFormat(options, found.path);
  // A value in brackets is passed on as soon as it is whole, and an event has its own timeout.
  if (format === "json" || hasEvents(options)) return false;
  // Half a line of text looks like a whole one, so the lines of a log always wait.
  if (format === "text") {
    return isUntouched && !/\.log\b[^/]*$/i.test(found.path);
  }
  return await hasWholeRows(handle, bookmark, format, options) &&
    handle.statSync().size === size;
}

/** True if all rows from this position to the end of the file are readable. */
async function hasWholeRows(
  file: Deno.FsFile,
  from: Position,
  format: InputFormat,
  options: ReadOptions,
): Promise<boolean> {
  const rows = new RowList();
  rows.hasWholeStart = true;
  const steps = readWholeFile(
    new RowReader(format, options, rows, from),
    (byte) => readAt(file, byte, readChunkBytes),
  );
  for await (const _ of steps) {
    if (rows.take().some(({ fault }) => fault)) return false;
  }
  return true;
}
