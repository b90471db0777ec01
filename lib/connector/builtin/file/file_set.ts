/** The files of a `file` source. They match its path, or matched it before a rotation. */
import { basename, dirname, join } from "node:path";
import { nextTurn } from "../../../base/pause.ts";
import type { ReadEvent, StageContext } from "../../contract.ts";
import { fileQuietMs, filesPerTurn, openFilesMax } from "../../limits.ts";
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
  }

  [Symbol.dispose](): void {
    for (const file of this.#open.values()) file.close();
    this.#open.clear();
  }

  /** Opens new files. Returns the identities of the files that match. */
  async #scan(): Promise<ReadonlySet<string>> {
    const { path } = this.#options;
    const rotated = this.#isSamePath && this.#stored.size > 0
      ? (await filesIn(dirname(path), () => true))
        .filter(({ id }) => this.#stored.has(id))
      : [];
    const matching = await matchingFiles(path);
    for await (const { id, path } of inTurns([...rotated, ...matching])) {
      if (!this.#open.has(id)) this.#openFile(path);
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

  #openFile(path: string): void {
    const file = ifFound(() => Deno.openSync(path));
    if (file === undefined) return;
    // The name can belong to another file by now.
    const id = identityOf(file.statSync());
    if (this.#open.has(id)) return file.close();
    const bookmark = this.#stored.get(id) ?? firstBookmark(id);
    this.#stored.delete(id);
    this.#open.set(
      id,
      new OpenFile(file, path, bookmark, this.#options, this.#stage),
    );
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
