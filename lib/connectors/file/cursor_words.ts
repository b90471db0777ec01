/** Says what the cursor of a `file` source means for users. */
import { lineBytesMax } from "../shared/formats/limits.ts";
import { countIn, plural, wordsBy } from "../../sdk/cursors/words.ts";
import { bookmarksOf } from "./file_cursor.ts";

export const words: (cursor: string) => string | undefined = wordsBy([
  /^file:(\S*)(.*)$/,
  filesWords,
]);

/** Keys have a file's generation or origin, which only its bookmark knows. */
export function keysNeed(cursor: string): string | undefined {
  const isChanged = bookmarksOf(cursor, false).values()
    .some(({ generation, origin }) => generation > 0 || origin !== undefined);
  return isChanged
    ? "one of its files was truncated, overwritten or replaced by a copy"
    : undefined;
}

/** A cursor knows a file by its inode, and not by its name. */
function filesWords(spans: string, bookmarks: string): string {
  const begun = bookmarks.split(" ").slice(1).map((each) => each.split(":"))
    .filter(([, , byte]) => byte !== "0");
  const sum = (at: number, noun: string): string =>
    plural(begun.reduce((sum, parts) => sum + Number(parts[at]), 0), noun);
  // The position in a zip or a workbook is no number of bytes, and lies far beyond the start of a last line.
  const hasParts = begun.some((parts) =>
    Number(parts[2]) - Number(parts[5]) > lineBytesMax
  );
  const bytes = hasParts ? "" : ` (${sum(2, "byte")})`;
  const closed = countIn(spans), files = plural(begun.length, "file");
  const parts = [
    closed > 0 && plural(closed, "whole file"),
    begun.length > 0 && `${sum(3, "line")}${bytes} of ${files}`,
  ].filter(Boolean).join(", and ");
  return parts ? `after ${parts}` : "at the start of the files";
}
