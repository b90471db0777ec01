/** The files of a `file` source. They match its path, or matched it before a rotation. */
import { basename, dirname, join } from "node:path";
import { nextTurn } from "../../../base/pause.ts";
import type { ReadEvent, StageContext } from "../../contract.ts";
import {
  fileQuietMs,
  filesPerTurn,
  openFilesMax,
  rotatedArchivesMax,
} from "../../limits.ts";
import { bookmarkInCopy } from "./compressed_copy.ts";
import { ifFound } from "./disk.ts";
import {
  type Bookmark,
  bookmarksOf,
  bookmarkText,
  cursorStart,
  firstBookmark,
  identityOf,
} from "./file_cursor.ts";
import { OpenFile } from "./open_file.ts";
import type { FileSourceOptions } from "./definition.ts";

export class FileSet implements Disposable {
  readonly #options: FileSourceOptions;
  readonly #stage: StageContext;
  /** By identity, the oldest file first. */
  readonly #open = new Map<string, OpenFile>();
  /** Files that appeared during a read. The next read takes them. */
  readonly #held = new Map<string, OpenFile>();
  /** True from the end of a scan to the end of its read. */
  #isReading = false;
  /** The bookmarks of the stored cursor, until the first scan. */
  readonly #stored: Map<string, Bookmark>;
  /** After an edit of `path`, the files of the old path must not count as rotated. */
  readonly #isSamePath: boolean;
  /** Without `follow`: the files of the first scan that are not yet read to their end. */
  #unread: Set<string> | undefined;

  constructor(options: FileSourceOptions, cursor: string, stage: StageContext) {
    this.#options = options;
    this.#stage = stage;
    this.#stored = bookmarksOf(cursor);
    this.#isSamePath = cursor.startsWith(cursorStart(options.path));
  }

  get size(): number {
    return this.#open.size;
  }

  /** True if the source reads its files once, and has read them all. */
  get isDone(): boolean {
    return this.#unread?.size === 0;
  }

  /** Looks for new files, and yields the new records of all files. */
  async *read(nowMs: number): AsyncGenerator<ReadEvent> {
    const { follow } = this.#options;
    const matching = this.#unread ?? await this.#scan();
    if (!follow) this.#unread ??= new Set(this.#open.keys());
    this.#isReading = true;
    // A cursor names all files. Sliced and added texts share their memory.
    let before = cursorStart(this.#options.path);
    let after = Array.from(
      this.#open.values(),
      ({ bookmark }) => bookmarkText(bookmark),
    ).join("");
    for await (const [id, file] of inTurns(this.#open)) {
      after = after.slice(bookmarkText(file.bookmark).length);
      const others = before + after;
      const isDue = this.#unread?.has(id) ?? true;
      if (isDue) yield* file.read(nowMs, others);
      const isOver = follow && !matching.has(id) &&
        file.quietMs(nowMs) >= fileQuietMs;
      if (
        file.hasUnfinishedRow && (isOver || await file.looksFinished(nowMs))
      ) yield* file.finish(others);
      if (!file.hasUnfinishedRow) this.#unread?.delete(id);
      // The wait for a file that does not grow is short, so the files keep their order.
      else if (!follow && !file.hasGrown) return;
      if (isOver) {
        this.#open.delete(id);
        file.close();
        yield { kind: "progress", cursor: others };
      } else before += bookmarkText(file.bookmark);
    }
    this.#isReading = false;
  }

  /** Opens new files while backpressure holds up a read, so that a rotation cannot take them away. */
  async holdNewFiles(): Promise<void> {
    if (!this.#isReading) return;
    const matching = await matchingFiles(this.#options.path);
    for await (const { id, path } of inTurns(matching)) {
      if (!this.#isReading) return;
      if (this.#has(id)) continue;
      if (this.#open.size + this.#held.size >= openFilesMax) {
        throw new Error(`at most ${openFilesMax} files may be open`);
      }
      this.#openFile(path, this.#held);
    }
  }

  [Symbol.dispose](): void {
    this.#isReading = false;
    for (const files of [this.#open, this.#held]) {
      for (const file of files.values()) file.close();
      files.clear();
    }
  }

  #has(id: string): boolean {
    return this.#open.has(id) || this.#held.has(id);
  }

  /** Opens new files. Returns the identities of the files that match. */
  async #scan(): Promise<ReadonlySet<string>> {
    const { path } = this.#options;
    for (const [id, file] of this.#held) this.#open.set(id, file);
    this.#held.clear();
    const rotated = this.#isSamePath && this.#stored.size > 0
      ? await this.#storedFiles()
      : [];
    const matching = await matchingFiles(path);
    for await (const { id, path } of inTurns([...rotated, ...matching])) {
      if (!this.#open.has(id)) this.#openFile(path, this.#open);
    }
    if (this.#isSamePath && this.#stored.size > 0) {
      this.#stage.log.warn(
        "Files removed since the last read: they are skipped",
        {
          path,
          count: this.#stored.size,
        },
      );
    }
    this.#stored.clear();
    return new Set(matching.map(({ id }) => id));
  }

  /** Finds the files of the stored cursor under any name. A compressed file gets its bookmark back. */
  async #storedFiles(): Promise<readonly FoundFile[]> {
    const { path, follow } = this.#options;
    const stored = this.#stored;
    const files = await filesIn(dirname(path), () => true);
    const ids = new Set(files.map(({ id }) => id));
    const lost = [...stored.values()]
      .filter(({ id, byte }) => follow && byte > 0 && !ids.has(id))
      .slice(-rotatedArchivesMax);
    const start = basename(path).split("*")[0]!;
    const archives = files.filter(({ id, path }) =>
      path.endsWith(".gz") && basename(path).startsWith(start) &&
      !stored.get(id)?.byte
    ).slice(-rotatedArchivesMax).reverse();
    for (const bookmark of lost) {
      for (const { id, path } of archives) {
        if (stored.get(id)?.byte) continue;
        using file = ifReadable(path);
        const found = file && await bookmarkInCopy(file, bookmark);
        if (found === undefined) continue;
        stored.delete(bookmark.id);
        stored.set(found.id, found);
        break;
      }
    }
    return files.filter(({ id }) => stored.has(id));
  }

  #openFile(path: string, into: Map<string, OpenFile>): void {
    const file = ifFound(() => Deno.openSync(path));
    if (file === undefined) return;
    // The name can belong to another file by now.
    const id = identityOf(file.statSync());
    if (this.#has(id)) return file.close();
    const bookmark = this.#stored.get(id) ?? firstBookmark(id);
    this.#stored.delete(id);
    into.set(
      id,
      new OpenFile(file, path, bookmark, this.#options, this.#stage),
    );
  }
}

/** An archive that the source may not read must not stop it. */
function ifReadable(path: string): Deno.FsFile | undefined {
  try {
    return ifFound(() => Deno.openSync(path));
  } catch (error) {
    if (error instanceof Deno.errors.PermissionDenied) return undefined;
    throw error;
  }
}

interface FoundFile {
  readonly id: string;
  readonly path: string;
  readonly modifiedMs: number;
}

/** As in a shell, `*` does not match the dot of a hidden file. */
export async function matchingFiles(
  path: string,
): Promise<readonly FoundFile[]> {
  if (ifFound(() => Deno.statSync(path))?.isDirectory) {
    throw new Error(`it is a folder; to read its files, write "${path}/*"`);
  }
  const parts = basename(path).split(/\*+/).map(RegExp.escape);
  const visible = parts[0] === "" ? "(?!\\.)" : "";
  const pattern = new RegExp(`^${visible}${parts.join(".*")}$`, "s");
  const files = await filesIn(dirname(path), (name) => pattern.test(name));
  if (files.length <= openFilesMax) return files;
  throw new Error(
    `at most ${openFilesMax} files may match, found ${files.length}; move some away`,
  );
}

/** The oldest file comes first. */
async function filesIn(
  folder: string,
  matches: (name: string) => boolean,
): Promise<FoundFile[]> {
  const names = Array.from(Deno.readDirSync(folder), ({ name }) => name);
  const files: FoundFile[] = [];
  for await (const name of inTurns(names.filter(matches).sort())) {
    const path = join(folder, name);
    const info = ifFound(() => Deno.statSync(path));
    if (!info?.isFile) continue;
    const modifiedMs = info.mtime?.getTime() ?? 0;
    files.push({ id: identityOf(info), path, modifiedMs });
  }
  return files.sort((a, b) => a.modifiedMs - b.modifiedMs);
}

/** Lets the other stages of the thread work during a loop over many files. */
async function* inTurns<T>(files: Iterable<T>): AsyncGenerator<T> {
  let count = 0;
  for (const file of files) {
    if (++count % filesPerTurn === 0) await nextTurn();
    yield file;
  }
}
