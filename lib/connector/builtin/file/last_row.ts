/** Looks at the row at which the reading of a plain file stops or continues. */
import type { InputFormat, ReadOptions } from "../../../formats/format.ts";
import { readChunkBytes } from "../../../formats/limits.ts";
import type { Position, Start } from "../../../formats/row.ts";
import { RowList } from "../../../formats/row_list.ts";
import { RowReader } from "../../../formats/row_reader.ts";
import { readWholeFile } from "../../../formats/whole_file.ts";
import { readAt } from "./disk.ts";

export function startAt(file: Deno.FsFile, { byte, line }: Position): Start {
  if (byte === 0) return { byte, line: 0 };
  // In UTF-16, a zero can follow the byte of the line end.
  const last = readAt(file, Math.max(0, byte - 2), Math.min(2, byte))
    .findLast((each) => each !== 0);
  return { byte, line, isInLine: last !== 10 && last !== 13 };
}

/** True if all rows from this position to the end of the file are readable. */
export async function hasWholeRows(
  file: Deno.FsFile,
  from: Position,
  format: InputFormat,
  options: ReadOptions,
): Promise<boolean> {
  const rows = new RowList();
  const steps = readWholeFile(
    new RowReader(format, options, rows, from),
    (byte) => readAt(file, byte, readChunkBytes),
  );
  for await (const _ of steps) {
    if (rows.take().some(({ fault }) => fault)) return false;
  }
  return true;
}
