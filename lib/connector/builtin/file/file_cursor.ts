/**
 * The cursor of a `file` source: a digest of its `path` option, and a bookmark for each file. The
 * cluster stores cursors, so later versions must read this form.
 */
import { digest } from "../../parts/digest.ts";
import type { Position } from "../../../formats/row.ts";

export interface Bookmark extends Position {
  /** The identity of the file, which a rename does not change. */
  readonly id: string;
  /** How often the file was truncated or overwritten. */
  readonly generation: number;
  /** The checksum of the file's first bytes and of `checked` bytes of the last line, from `start`. */
  readonly checksum: number;
  readonly start: number;
  readonly checked: number;
}

/** The number of a deleted file's inode is soon used again, so the time of creation counts too. */
export function identityOf({ ino, birthtime }: Deno.FileInfo): string {
  return `${ino}-${birthtime?.getTime() ?? 0}`;
}

export function firstBookmark(id: string, generation = 0): Bookmark {
  return {
    id,
    generation,
    byte: 0,
    line: 0,
    checksum: 0,
    start: 0,
    checked: 0,
  };
}

export function cursorStart(path: string): string {
  return `file:${digest([path])}`;
}

/** The text that a bookmark adds to a cursor. */
export function bookmarkText(
  { id, generation, byte, line, checksum, start, checked }: Bookmark,
): string {
  return ` ${id}:${generation}:${byte}:${line}:${checksum}:${start}:${checked}`;
}

export function bookmarksOf(cursor: string): Map<string, Bookmark> {
  const texts = cursor.startsWith("file:") ? cursor.split(" ").slice(1) : [];
  return new Map(texts.map((text) => {
    const [id = "", ...numbers] = text.split(":");
    const [
      generation = 0,
      byte = 0,
      line = 0,
      checksum = 0,
      start = 0,
      checked = 0,
    ] = numbers.map(Number);
    return [id, { id, generation, byte, line, checksum, start, checked }];
  }));
}
