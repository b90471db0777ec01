/** The folder of a sink. A file is hidden until it is complete and on the disk. */
import { basename, dirname, join } from "node:path";
import { systemClock } from "../../../base/clock.ts";
import { extensionOf } from "../../../formats/format.ts";
import type { StageContext } from "../../contract.ts";
import { digest } from "../../digest.ts";
import type { MergeStore } from "../../files/file_merger.ts";
import { fileCompression } from "../../files/format_options.ts";
import { grantedPath } from "../../files/granted_path.ts";
import { type FileSinkOptions, sinkFolder, sinkFormat } from "./definition.ts";
import { ifFound, openToWrite, syncFolder, writeAll } from "./disk.ts";

type Chunks = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

/** One `add` and one `write` can run at a time. Paths are relative to the folder. */
export class SinkFolder implements MergeStore {
  readonly #folder: string;
  readonly #stage: StageContext;
  readonly #extension: string;
  readonly #hidden: string;
  readonly #writer = crypto.randomUUID().slice(-12);
  #lastMs = 0;

  /** Deletes the drafts of an earlier run. */
  constructor(options: FileSinkOptions, stage: StageContext) {
    const { pipelineId, stageId, nodeId } = stage;
    this.#folder = sinkFolder(options);
    this.#stage = stage;
    this.#extension = extensionOf(
      sinkFormat(options),
      fileCompression(options),
    );
    this.#hidden = `.${digest([pipelineId, stageId, `${nodeId}`])}-`;
    const folder = this.#granted();
    for (const { name } of ifFound(() => [...Deno.readDirSync(folder)]) ?? []) {
      if (name.startsWith(this.#hidden)) Deno.removeSync(join(folder, name));
    }
  }

  /** Writes a file into the folders `below`, and returns its path. Names sort in the order of writing. */
  async add(bytes: Uint8Array, below = ""): Promise<string> {
    const draft = await this.#draft("tmp", [bytes]);
    this.#lastMs = Math.max(this.#lastMs + 1, systemClock.nowMs());
    const time = new Date(this.#lastMs).toISOString().replace(/[-:.]/g, "");
    const path = `${below}${time}-${this.#writer}${this.#extension}`;
    await this.#publish(draft, path);
    return path;
  }

  async write(
    path: string,
    chunks: Chunks,
    signal: AbortSignal,
  ): Promise<void> {
    const draft = await this.#draft("merge", chunks);
    if (signal.aborted) Deno.removeSync(draft);
    signal.throwIfAborted();
    await this.#publish(draft, path);
  }

  async read(path: string): Promise<Uint8Array | undefined> {
    return await this.has(path)
      ? await Deno.readFile(this.#granted(path))
      : undefined;
  }

  has(path: string): Promise<boolean> {
    const found = ifFound(() => Deno.statSync(this.#granted(path)));
    return Promise.resolve(found?.isFile ?? false);
  }

  /** The files must be in one folder. */
  async remove(paths: readonly string[]): Promise<void> {
    const folder = this.#granted(dirname(paths[0]!));
    if (!ifFound(() => Deno.statSync(folder))) return;
    // The name of the file that replaces them must reach the disk first.
    await syncFolder(folder);
    for (const path of paths) {
      ifFound(() => Deno.removeSync(join(folder, basename(path))));
    }
    await syncFolder(folder);
  }

  #granted(path = ""): string {
    const folder = grantedPath(this.#folder, this.#stage);
    return path === "" || path === "."
      ? folder
      : grantedPath(join(folder, path), this.#stage);
  }

  async #draft(kind: "tmp" | "merge", chunks: Chunks): Promise<string> {
    const name = `${this.#hidden}${this.#writer}.${kind}`;
    const draft = join(this.#granted(), name);
    try {
      // A new file cannot be a link. A draft can be left from a rename that failed.
      ifFound(() => Deno.removeSync(draft));
      using file = openToWrite(draft, { write: true, createNew: true });
      for await (const chunk of chunks) await writeAll(file, chunk);
      await file.sync();
      return draft;
    } catch (error) {
      // The draft would keep the last free bytes of a full disk.
      ifFound(() => Deno.removeSync(draft));
      throw error;
    }
  }

  async #publish(draft: string, path: string): Promise<void> {
    const { length } = path.split("/");
    let folder = this.#granted(dirname(path));
    if (length > 1) await Deno.mkdir(folder, { recursive: true });
    await Deno.rename(draft, join(folder, basename(path)));
    // The folders of a partition can be new.
    for (let n = 0; n < length; n++, folder = dirname(folder)) {
      await syncFolder(folder);
    }
  }
}
