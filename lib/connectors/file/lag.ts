/** The lag of a `file` source: the bytes of its files after their bookmarks. It opens no file. */
import type { StageContext } from "../shared/contract/contract.ts";
import { bytesAfter, isCompressed } from "../shared/files/unread_bytes.ts";
import type { Distance, LagMeter } from "../shared/contract/lag.ts";
import { ClosedFiles } from "./closed_files.ts";
import type { FileSourceOptions } from "./definition.ts";
import { diskError } from "./disk.ts";
import { type Bookmark, bookmarksOf, spansOf } from "./file_cursor.ts";
import { recognizer } from "./file_identity.ts";
import { FileLake } from "./file_lake.ts";
import { withFolderPath } from "./folder_path.ts";
import {
  asKnown,
  filesAround,
  type FoundFile,
  inTurns,
  type Listing,
} from "./listing.ts";

export function filesLag(
  given: FileSourceOptions,
  stage: StageContext,
): LagMeter {
  /** By `path`, which changes if it becomes a folder. A lake keeps the logs that it has read. */
  const lakes = new Map<string, FileLake>();
  return {
    unit: "bytes",
    async measure(cursors) {
      const cursor = cursors.get(0) ?? "";
      const options = withFolderPath(given, stage, cursor);
      const lake = lakes.get(options.path) ?? new FileLake(options, stage);
      lakes.set(options.path, lake);
      try {
        return await distanceOf(await lake.listing(), options, cursor, stage);
      } catch (error) {
        throw diskError(`read "${given.path}"`, error);
      }
    },
  };
}

async function distanceOf(
  listing: Listing,
  options: FileSourceOptions,
  cursor: string,
  stage: StageContext,
): Promise<Distance> {
  const { follow } = options;
  const bookmarks = bookmarksOf(cursor, follow);
  const closed = new ClosedFiles(spansOf(cursor));
  const recognized = recognizer([bookmarks.keys()]);
  const files = new Map(asKnown(listing, recognized).files);
  // A rotation can have given a file another name.
  if (bookmarks.keys().some((id) => !files.has(id))) {
    const around = await filesAround(options, listing, stage);
    for (const file of around.map(recognized)) {
      if (bookmarks.has(file.id)) files.set(file.id, file);
    }
  }
  let amount = 0, end = 0;
  for await (const file of inTurns(files.values())) {
    const bookmark = bookmarks.get(file.id);
    end += file.size;
    if (bookmark || !closed.has(file)) {
      amount += unreadBytes(file, bookmark, follow);
    }
  }
  return { amount, end };
}

function unreadBytes(
  { path, size, modifiedMs }: FoundFile,
  bookmark: Bookmark | undefined,
  follow: boolean,
): number {
  // Without a bookmark, a source that follows its files skips a compressed one.
  if (bookmark === undefined) return follow && isCompressed(path) ? 0 : size;
  const isRead = !bookmark.isOwed && bookmark.modifiedMs === modifiedMs;
  return isRead ? 0 : bytesAfter(bookmark, path, size);
}
