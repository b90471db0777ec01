/**
 * The first cursor of a source with `start: end`. It is an ordinary cursor, so files that come later are
 * read from their start, also after a restart. Only the two ends of each file are read.
 */
import { crc32c } from "../../base/crc32c.ts";
import { binaryNameOf } from "../shared/formats/binary_format.ts";
import { hasJsonLines } from "../shared/formats/format_probe.ts";
import { compressionOf } from "../shared/formats/compression.ts";
import { lineBytesMax, readChunkBytes } from "../shared/formats/limits.ts";
import { LineSplitter } from "../shared/formats/line_splitter.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import { fileCheckBytes, filesPerStep, openFilesMax } from "./limits.ts";
import { ClosedFiles } from "./closed_files.ts";
import { type FileSourceOptions, sourceFormat } from "./definition.ts";
import { readAt } from "./disk.ts";
import {
  type Bookmark,
  bookmarkText,
  cursorStart,
  firstBookmark,
} from "./file_cursor.ts";
import {
  type FoundFile,
  inTurns,
  matchingFiles,
  openFound,
} from "./listing.ts";

type LastLine = Pick<Bookmark, "byte" | "line" | "start" | "checked">;

export async function endCursor(
  options: FileSourceOptions,
  stage: StageContext,
): Promise<string> {
  const { files } = await matchingFiles(options, stage);
  const closed = new ClosedFiles("");
  let toClose = files.size > openFilesMax ? files.size - filesPerStep : 0;
  let bookmarks = "";
  for await (const found of inTurns(files.values())) {
    const { id, size, modifiedMs } = found;
    const first = { ...firstBookmark(id), modifiedMs };
    const end = toClose-- > 0 ? undefined : endOf(found, first, options, stage);
    if (end) bookmarks += bookmarkText(end);
    else closed.add(first, size);
  }
  return cursorStart(options) + closed.text + bookmarks;
}

/** Undefined for a file without lines, which is skipped as a whole until it changes. */
function endOf(
  found: FoundFile,
  first: Bookmark,
  options: FileSourceOptions,
  stage: StageContext,
): Bookmark | undefined {
  try {
    using file = openFound(found, stage);
    if (file === undefined) return undefined;
    const head = readAt(file, 0, Math.min(found.size, readChunkBytes));
    if (head.length === 0) return { ...first, isOwed: options.follow };
    // With `follow`, a compressed file at its first bookmark is skipped.
    if (compressionOf(head)) return options.follow ? first : undefined;
    const isJson = /^json( |$)/.test(sourceFormat(options, found.path));
    if (binaryNameOf(head, found.path, options)) return undefined;
    if (isJson && !hasJsonLines(head, options)) return undefined;
    const last = lastLine(file, head, found.size, options);
    if (last === undefined) return { ...first, isOwed: true };
    const checksum = crc32c(
      readAt(file, last.start, last.checked),
      crc32c(head.subarray(0, Math.min(last.byte, fileCheckBytes))),
    );
    return { ...first, ...last, checksum, isOwed: options.follow };
  } catch {
    // A file that cannot be read now must not hold up the others.
    return undefined;
  }
}

/** The last line that has its end. The lines between the head and the tail are not counted. */
function lastLine(
  file: Deno.FsFile,
  head: Uint8Array,
  size: number,
  { encoding, skip_lines }: FileSourceOptions,
): LastLine | undefined {
  for (const tailBytes of [readChunkBytes, lineBytesMax]) {
    let last: LastLine | undefined;
    const splitter = new LineSplitter(
      encoding,
      ({ byte, line, start, raw }) => {
        const checked = Math.min(raw.end - raw.start, fileCheckBytes);
        last = { byte, line, start, checked };
        return true;
      },
    );
    splitter.push(head, false);
    // A unit of UTF-16 begins at an even position.
    const byte = Math.max(head.length, size - size % 2 - tailBytes);
    if (byte > head.length) {
      last = undefined;
      splitter.jump({ byte, line: Math.max(splitter.lineCount, skip_lines) });
    }
    splitter.push(readAt(file, byte, size - byte), false);
    if (last) return last;
  }
}
