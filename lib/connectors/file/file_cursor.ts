/**
 * The cursor of a `file` source: a digest of `path` and `exclude`, the spans of its closed files, and a
 * bookmark for each other file. The cluster stores cursors, so later versions must read this form.
 * A stored cursor can lack the spans, and its bookmarks can end after `checked`. A number after a dot
 * can be missing too. The bookmark `0-0` stands for files that a Delta table has lost.
 */
import type { Position } from "../shared/formats/row.ts";
import { digest } from "../shared/contract/digest.ts";
import type { PathOptions } from "./path_pattern.ts";

export interface Bookmark extends Position, FileNotes {
  /** The identity of the file. */
  readonly id: string;
  /** How often the file was truncated or overwritten. */
  readonly generation: number;
  /** The checksum of the file's first bytes and of `checked` bytes of the last line, from `start`. */
  readonly checksum: number;
  readonly start: number;
  readonly checked: number;
  /** For a copy: the identity and generation of the first file, so that the keys stay the same. */
  readonly origin: string | undefined;
  /** Names the values of the folders, or is zero. A file in another partition is no copy. */
  readonly partition: number;
  readonly open?: OpenEvents | undefined;
}

/**
 * For each stream of a log, the start of an event that began before the bookmark and was not sent yet.
 * A position after the bookmark is the end of an event that was sent with the rotated file.
 */
export type OpenEvents = readonly (Position | undefined)[];

/** Each time is zero if it is unknown. */
export interface FileTimes {
  readonly modifiedMs: number;
  /** The last change of any kind. A program can set `modifiedMs` back, but not this time. */
  readonly changedMs: number;
}

/** What the source last saw of the whole file. */
export interface FileNotes extends FileTimes {
  /** True if the file has unread bytes or may get some. Then its loss is a gap. */
  readonly isOwed: boolean;
  /** The CRC-32 of the first `summed` bytes. */
  readonly summed: number;
  readonly sum: number;
}

export function timesOf({ mtime, ctime }: Deno.FileInfo): FileTimes {
  return {
    modifiedMs: mtime?.getTime() ?? 0,
    changedMs: ctime?.getTime() ?? 0,
  };
}

/** A text that changes if the file is written, renamed or deleted. */
export function versionOf({ size, mtime, ctime }: Deno.FileInfo): string {
  return `${size} ${mtime?.getTime()} ${ctime?.getTime()}`;
}

export function firstBookmark(id: string, generation = 0): Bookmark {
  return bookmarkOf(`${id}:${generation}`, false);
}

export function cursorStart({ path, exclude = [] }: PathOptions): string {
  return `file:${digest([path, ...exclude])}`;
}

/** The text that a bookmark adds to a cursor. */
export function bookmarkText(bookmark: Bookmark): string {
  const { id, generation, byte, line, checksum, start, checked } = bookmark;
  const { isOwed, modifiedMs, changedMs, summed, sum, origin, partition } =
    bookmark;
  const notes = [
    [Number(isOwed)],
    [modifiedMs, changedMs],
    [summed],
    partition ? [sum, partition] : [sum],
  ]
    .map((part) => part.map((each) => each.toString(36)).join(".")).join(":");
  const open = bookmark.open?.map((at) => at ? `~${at.byte}.${at.line}` : "~");
  return ` ${id}:${generation}:${byte}:${line}:${checksum}:${start}:${checked}:${notes}${
    origin === undefined ? "" : `:${origin}`
  }${open?.join("") ?? ""}`;
}

export function spansOf(cursor: string): string {
  return cursor.startsWith("file:") ? cursor.split(" ", 1)[0]! : "";
}

export function bookmarksOf(
  cursor: string,
  follow: boolean,
): Map<string, Bookmark> {
  const texts = cursor.startsWith("file:") ? cursor.split(" ").slice(1) : [];
  return new Map(
    texts.map((text) => bookmarkOf(text, follow)).map((
      each,
    ) => [each.id, each]),
  );
}

function bookmarkOf(text: string, follow: boolean): Bookmark {
  const [own = "", ...open] = text.split("~");
  const [id = "", ...parts] = own.split(":");
  const number = (at: number, radix = 10): number =>
    parseInt(parts[at] ?? "0", radix);
  const afterDot = (at: number): number =>
    parseInt(parts[at]?.split(".")[1] ?? "0", 36);
  return {
    id,
    generation: number(0),
    byte: number(1),
    line: number(2),
    checksum: number(3),
    start: number(4),
    checked: number(5),
    isOwed: parts.length > 6 ? number(6) === 1 : follow && number(1) > 0,
    modifiedMs: number(7, 36),
    changedMs: afterDot(7),
    summed: number(8, 36),
    sum: number(9, 36),
    partition: afterDot(9),
    origin: parts.slice(10).join(":") || undefined,
    open: open.length > 0 ? open.map(positionOf) : undefined,
  };
}

function positionOf(text: string): Position | undefined {
  const [byte = 0, line] = text.split(".").map(Number);
  return line === undefined ? undefined : { byte, line };
}
