/** The folder of a sink. A file is hidden until it is complete and on the disk. */
import { basename, dirname, join } from "node:path";
import { systemClock } from "../../base/clock.ts";
import { nextTurn } from "../../base/pause.ts";
import { flushed } from "../../base/flush.ts";
import { syncFolder } from "../../base/folders.ts";
import type { BinaryInput } from "../shared/formats/binary_format.ts";
import { extensionOf } from "../shared/formats/format.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import { digest } from "../shared/contract/digest.ts";
import { draftOption } from "../shared/sql/replace/options.ts";
import { draftEnding, publishedName } from "./drafts/options.ts";
import {
  type Chunks,
  FileChanged,
  type FolderStore,
  isParquetName,
  type StoredFile,
} from "../shared/files/folder_store.ts";
import { fileCompression } from "../shared/files/format_options.ts";
import { grantedPath } from "../shared/files/granted_path.ts";
import { type FileSinkOptions, sinkFolder, sinkFormat } from "./definition.ts";
import { ifFound, keepRights, openToWrite, readAt, writeAll } from "./disk.ts";
import { withLock } from "./file_lock.ts";

/** Files of a sink's folder that are listed at a time. Other work of the thread runs in between. */
const listedFilesAtOnce = 1_000;

/** A rewrite must not bring back a file that a merge has just deleted. */
const lockName = ".lock";

/** One `add`, one `write` and one `replace` can run at a time. Paths are relative to the folder. */
export class SinkFolder implements FolderStore {
  readonly #folder: string;
  readonly #stage: StageContext;
  readonly #extension: string;
  readonly #hidden: string;
  readonly #writer = crypto.randomUUID().slice(-12);
  #lastMs = 0;

  constructor(
    options: FileSinkOptions,
    stage: StageContext,
    extension?: string,
  ) {
    const { pipelineId, stageId, nodeId } = stage;
    this.#folder = sinkFolder(options);
    this.#stage = stage;
    this.#extension = extension ?? extensionOf(
      sinkFormat(options),
      fileCompression(options),
    ) + (draftOption(options) ? draftEnding : "");
    const owner = [pipelineId, stageId, `${nodeId}`, options.path ?? []].flat();
    this.#hidden = `.${digest(owner)}-`;
  }

  /** Deletes the drafts of an earlier run. */
  removeDrafts(): void {
    for (const name of this.namesIn("")) {
      if (name.startsWith(this.#hidden)) {
        Deno.removeSync(join(this.granted(), name));
      }
    }
  }

  /** Writes a file into the folders `below`, and returns its path. Names sort in the order of writing, and have the `mark`. */
  async add(bytes: Uint8Array, below = "", mark = ""): Promise<string> {
    const draft = await this.#draft("tmp", [bytes]);
    this.#lastMs = Math.max(this.#lastMs + 1, systemClock.nowMs());
    const time = new Date(this.#lastMs).toISOString().replace(/[-:.]/g, "");
    const path = `${below}${time}-${this.#writer}${mark}${this.#extension}`;
    await this.#publish(draft, path);
    return path;
  }

  async write(
    path: string,
    chunks: Chunks,
    signal: AbortSignal,
  ): Promise<void> {
    const draft = await this.#draft("merge", chunks, signal);
    keepRights(this.granted(path), draft);
    await this.#publish(draft, path);
  }

  async read(path: string): Promise<Uint8Array | undefined> {
    return await this.has(path)
      ? await Deno.readFile(this.granted(path))
      : undefined;
  }

  has(path: string): Promise<boolean> {
    const found = ifFound(() => Deno.statSync(this.granted(path)));
    return Promise.resolve(found?.isFile ?? false);
  }

  /** The files must be in one folder. */
  async remove(paths: readonly string[]): Promise<void> {
    const folder = this.granted(dirname(paths[0]!));
    if (!ifFound(() => Deno.statSync(folder))) return;
    // The name of the file that replaces them must reach the disk first.
    await syncFolder(folder);
    await withLock(join(folder, lockName), undefined, () => {
      for (const path of paths) {
        ifFound(() => Deno.removeSync(join(folder, basename(path))));
      }
    });
    await syncFolder(folder);
  }

  async *list(
    levels: number,
    signal: AbortSignal,
    below = "",
  ): AsyncGenerator<readonly StoredFile[]> {
    // The newest files, and the folders of the latest dates, have the last names.
    const names = this.namesIn(below).sort().reverse();
    if (levels > 0) {
      for (const name of names.filter((name) => name.includes("="))) {
        yield* this.list(levels - 1, signal, `${below}${name}/`);
      }
      return;
    }
    for (; names.length > 0; await nextTurn()) {
      signal.throwIfAborted();
      const files = names.splice(0, listedFilesAtOnce).filter((name) =>
        isParquetName(publishedName(name))
      )
        .flatMap((name) => this.stored(below + name) ?? []);
      if (files.length > 0) yield files;
    }
  }

  open({ path, size, version }: StoredFile): BinaryInput & Disposable {
    const file = ifFound(() => Deno.openSync(this.granted(path)));
    if (!file || versionOf(file.statSync()) !== version) {
      file?.close();
      throw new FileChanged(`"${path}" has changed`);
    }
    return {
      size,
      readAt: (byte, length) => readAt(file, byte, length),
      [Symbol.dispose]: () => file.close(),
    };
  }

  async replace(
    { path, version }: StoredFile,
    chunks: Chunks,
    signal: AbortSignal,
  ): Promise<void> {
    const draft = await this.#draft("rewrite", chunks, signal);
    const folder = this.granted(dirname(path));
    try {
      if (!this.stored(path)) throw new FileChanged();
      await withLock(join(folder, lockName), signal, () => {
        if (this.stored(path)?.version !== version) throw new FileChanged();
        keepRights(join(folder, basename(path)), draft);
        Deno.renameSync(draft, join(folder, basename(path)));
      });
    } finally {
      ifFound(() => Deno.removeSync(draft));
    }
    await syncFolder(folder);
  }

  /** Undefined unless the path is a plain file. */
  protected stored(path: string): StoredFile | undefined {
    const folder = this.granted(dirname(path));
    const info = ifFound(() => Deno.lstatSync(join(folder, basename(path))));
    return info?.isFile
      ? {
        path,
        folders: path.split("/").slice(0, -1),
        size: info.size,
        modifiedMs: info.mtime?.getTime() ?? 0,
        version: versionOf(info),
      }
      : undefined;
  }

  protected namesIn(below: string): string[] {
    const folder = this.granted(below);
    return ifFound(() => Deno.statSync(folder))?.isDirectory
      ? Array.from(Deno.readDirSync(folder), ({ name }) => name)
      : [];
  }

  protected granted(path = ""): string {
    const folder = grantedPath(this.#folder, this.#stage);
    return path === "" || path === "."
      ? folder
      : grantedPath(join(folder, path), this.#stage);
  }

  async #draft(
    kind: string,
    chunks: Chunks,
    signal?: AbortSignal,
  ): Promise<string> {
    const name = `${this.#hidden}${this.#writer}.${kind}`;
    const draft = join(this.granted(), name);
    try {
      // A new file cannot be a link. A draft can be left from a rename that failed.
      ifFound(() => Deno.removeSync(draft));
      using file = openToWrite(draft, { write: true, createNew: true });
      for await (const chunk of chunks) {
        signal?.throwIfAborted();
        await writeAll(file, chunk);
      }
      await flushed(file.sync());
      signal?.throwIfAborted();
      return draft;
    } catch (error) {
      // The draft would keep the last free bytes of a full disk.
      ifFound(() => Deno.removeSync(draft));
      throw error;
    }
  }

  async #publish(draft: string, path: string): Promise<void> {
    const { length } = path.split("/");
    let folder = this.granted(dirname(path));
    if (length > 1) await Deno.mkdir(folder, { recursive: true });
    await Deno.rename(draft, join(folder, basename(path)));
    // The folders of a partition can be new.
    for (let n = 0; n < length; n++, folder = dirname(folder)) {
      await syncFolder(folder);
    }
  }
}

function versionOf({ ino, size, mtime }: Deno.FileInfo): string {
  return `${ino} ${size} ${mtime?.getTime()}`;
}
