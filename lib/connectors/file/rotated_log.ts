/**
 * Tells a log that was rotated from a file that was exported again. Both can leave the earlier content under the name
 * of a rotation, so the rows decide.
 *
 *   orders.csv.1 has    orders.csv has    result
 *   rows 1 and 2        row 3             a log
 *   rows 1 and 2        rows 2 and 3      a second export
 */
import { Buffer } from "node:buffer";
import { nextTurn } from "../../base/pause.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import { DamagedFile, type InputFormat } from "../shared/formats/format.ts";
import { readChunkBytes } from "../shared/formats/limits.ts";
import { RowList } from "../shared/formats/row_list.ts";
import { RowReader } from "../shared/formats/row_reader.ts";
import { readWholeFile } from "../shared/formats/whole_file.ts";
import { type FileSourceOptions, sourceFormat } from "./definition.ts";
import { readAt } from "./disk.ts";
import { type FoundFile, openFound } from "./listing.ts";
import { stemOf } from "./path_pattern.ts";

/** Bytes of the first rows of the new file. Later rows are not sought in the earlier file. */
const comparedBytesMax = 4 * 1024 * 1024;

/** `old` has the content that the path of `next` had before. Lines of text are always a log, because its lines can repeat. */
export async function isRotatedLog(
  old: FoundFile | undefined,
  next: FoundFile,
  options: FileSourceOptions,
  stage: StageContext,
): Promise<boolean> {
  if (!old || stemOf(old.real) !== next.real) return false;
  const format = sourceFormat(options, next.path);
  if (format === "text" || format === "unknown") return true;
  using oldFile = openFound(old, stage);
  using nextFile = openFound(next, stage);
  if (!oldFile || !nextFile) return false;
  try {
    return !await shareRow(
      rowsOf(oldFile, format, options),
      rowsOf(nextFile, format, options),
    );
  } catch (error) {
    // No log is binary.
    if (error instanceof DamagedFile) return false;
    throw error;
  }
}

async function shareRow(
  oldRows: AsyncIterable<readonly string[]>,
  nextRows: AsyncIterable<readonly string[]>,
): Promise<boolean> {
  const first = new Set<string>();
  let bytes = 0;
  for await (const rows of nextRows) {
    for (const row of rows) {
      first.add(row);
      bytes += row.length;
    }
    if (bytes >= comparedBytesMax) break;
  }
  for await (const rows of oldRows) {
    if (rows.some((row) => first.has(row))) return true;
  }
  return false;
}

async function* rowsOf(
  file: Deno.FsFile,
  format: InputFormat,
  options: FileSourceOptions,
): AsyncGenerator<readonly string[]> {
  const list = new RowList();
  list.hasWholeStart = true;
  const steps = readWholeFile(
    new RowReader(format, options, list),
    (byte) => readAt(file, byte, readChunkBytes),
  );
  for await (const _ of steps) {
    yield list.take().filter(({ fault }) => !fault)
      .map(({ payload }) => Buffer.from(payload).toString("latin1"));
    await nextTurn();
  }
}
