/**
 * A rotation can cut an event or a container's line in two. The rotated file then ends its open events
 * with the first lines of the next file, and the bookmark of the next file leaves these lines out.
 */
import type { ReadOptions } from "../shared/formats/format.ts";
import { readChunkBytes } from "../shared/formats/limits.ts";
import { RowReader } from "../shared/formats/row_reader.ts";
import type { ReadRows } from "../shared/contract/contract.ts";
import { streams } from "./container_line.ts";
import type { ContentCheck } from "./content_check.ts";
import { readAt } from "./disk.ts";
import type { Bookmark } from "./file_cursor.ts";
import { eventBytesMax } from "./limits.ts";
import type { FoundFile } from "./listing.ts";
import type { LogEvents } from "./log_events.ts";
import { stemOf } from "./path_pattern.ts";

/** Bytes at the start of a log that are searched for the rest of an event after a rotation. Then the event ends. */
const eventRestBytesMax = 2 * eventBytesMax;

interface LogFile {
  readonly found: FoundFile;
  readonly isUnread: boolean;
}

/** Each rotated file with the file that follows it, for the logs that have an unread file. */
export function* rotatedPairs<File extends LogFile>(
  files: readonly File[],
  isLive: (file: File) => boolean,
): Generator<readonly [old: File, next: File]> {
  if (!files.some(({ isUnread }) => isUnread)) return;
  const logs = Map.groupBy(files, ({ found }) => stemOf(found.real));
  for (const [stem, log] of logs) {
    if (log.length < 2 || !log.some(({ isUnread }) => isUnread)) continue;
    // Two files can have the same time, so the order of reading does not say which one is rotated.
    const row = [...log.filter((file) => !isLive(file)), ...log.filter(isLive)];
    // Without a file `worker`, the files `worker.1` and `worker.2` are two logs.
    const hasStem = log.some(({ found }) => found.real === stem);
    for (const [at, next] of row.slice(1).entries()) {
      const old = row[at]!, isSameLog = old.found.real === next.found.real;
      if (!isLive(old) && (hasStem || isSameLog)) yield [old, next];
    }
  }
}

/** Passes the first lines of a file to `events`, in steps. */
export function* firstLines(
  file: Deno.FsFile,
  check: ContentCheck,
  options: ReadOptions,
  events: LogEvents,
): Generator<void> {
  const reader = new RowReader(events, options, events);
  try {
    for (let start; (start = reader.nextByte) < eventRestBytesMax;) {
      const chunk = readAt(file, start, readChunkBytes);
      if (chunk.length === 0) return;
      check.add(chunk, start);
      yield* reader.steps(chunk, start);
    }
  } catch {
    // The read of that file reports the error.
  }
}

/** A bookmark that leaves out the lines of one stream up to this byte. */
export function skipping(
  from: Bookmark,
  stream: number,
  byte: number,
): Bookmark {
  const open = streams.map((_, at) =>
    at === stream ? { byte, line: 0 } : from.open?.[at]
  );
  return { ...from, open };
}

export function withLastCursor(
  { batch, cursorAfter }: ReadRows,
  cursor: string,
): ReadRows {
  const last = batch.count - 1;
  return {
    kind: "records",
    batch,
    cursorAfter: (i) => i === last ? cursor : cursorAfter(i),
  };
}
