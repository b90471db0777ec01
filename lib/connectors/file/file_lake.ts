/** The data set in the folders of a `file` source. */
import { join, relative } from "node:path";
import type { Log } from "../../base/log.ts";
import { nextTurn } from "../../base/pause.ts";
import { processPermits } from "../../base/permissions.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import type { LogFile } from "../shared/files/delta_log.ts";
import { grantedPath } from "../shared/files/granted_path.ts";
import { Lake, Leftovers } from "../shared/files/lake.ts";
import type { FileSourceOptions } from "./definition.ts";
import { readAt } from "./disk.ts";
import type { Recognizer } from "./file_identity.ts";
import {
  asKnown,
  type FoundFile,
  inTurns,
  type Listing,
  matchingFiles,
  slashed,
} from "./listing.ts";
import { baseFolder, PathPattern } from "./path_pattern.ts";

export interface LakeListing extends Listing {
  /** The matching files that their table has removed. */
  readonly removed: readonly FoundFile[];
}

export class FileLake extends Lake {
  readonly #options: FileSourceOptions;
  readonly #stage: StageContext;
  /** A scan and a search for new files can overlap, but neither may see half of a log. */
  #turn: Promise<unknown> = Promise.resolve();
  /** True if a listing depends on the log of a table, which is not among its folders. */
  hasLogs = false;

  constructor(options: FileSourceOptions, stage: StageContext, log?: Log) {
    // The paths of a listing are joined in the same way.
    super(
      slashed(join(baseFolder(options.path), "x").slice(0, -1)),
      options,
      log,
    );
    this.#options = options;
    this.#stage = stage;
    this.adopt(this.#tablesAbove());
  }

  /** The matching files, without the files that their table has removed. */
  listing(countMax?: number): Promise<LakeListing> {
    const listing = this.#turn.then(() => this.#list(countMax));
    this.#turn = listing.catch(() => {});
    return listing;
  }

  /** As `listing`, with the identities that the source knows. Throws if the files do not give the rows of their tables. */
  async readable(recognizer: () => Recognizer): Promise<LakeListing> {
    const listing = await this.listing();
    this.requireRows();
    const recognized = recognizer();
    const removed = listing.removed.map((file) => recognized(file));
    return { ...asKnown(listing, recognized), removed };
  }

  /** True if a listing would have a file with this path. */
  matches(path: string): boolean {
    const pattern = new PathPattern(this.#options);
    const folders = slashed(relative(pattern.base, path)).split("/");
    const name = folders.pop()!;
    let steps = pattern.first, folder = pattern.base;
    for (const each of folders) {
      folder = join(folder, each);
      if (each === ".." || pattern.excludes(folder, true)) return false;
      steps = pattern.below(steps, each, false);
    }
    return pattern.hasFiles(steps) && pattern.matchesFile(name) &&
      !pattern.excludes(path, false);
  }

  async #list(countMax: number | undefined): Promise<LakeListing> {
    await this.refresh((folder) => this.#logFiles(folder));
    const all = await matchingFiles(this.#options, this.#stage, countMax);
    if (this.adopt(all.leftovers)) return await this.#list(countMax);
    const files = new Map(all.files), removed: FoundFile[] = [];
    for (const file of all.files.values()) {
      if (this.isRemoved(file.path)) removed.push(file);
      else this.see(file.path);
    }
    for (const { id, path } of removed) {
      files.delete(id);
      all.leftovers.add(path);
    }
    this.report(all.leftovers);
    return { ...all, files, removed };
  }

  #tablesAbove(): Leftovers {
    const found = new Leftovers();
    for (const folder of this.logsAbove) {
      if (!processPermits.query({ name: "read", path: folder })) continue;
      try {
        for (
          const { name } of Deno.readDirSync(grantedPath(folder, this.#stage))
        ) {
          found.noteTable(`${folder}/${name}`);
          if (found.tables.size > 0) break;
        }
      } catch {
        // Most data sets have no log, and the source need not be allowed to look there.
      }
    }
    return found;
  }

  async #logFiles(folder: string): Promise<readonly LogFile[]> {
    this.hasLogs = true;
    const files: LogFile[] = [];
    const entries = Deno.readDirSync(grantedPath(folder, this.#stage));
    for await (const { name, isDirectory } of inTurns([...entries])) {
      if (isDirectory || !/^\d+\..*(json|parquet)$/.test(name)) continue;
      const path = grantedPath(join(folder, name), this.#stage);
      const { size, mtime } = Deno.statSync(path);
      files.push({
        name,
        size,
        modifiedMs: mtime?.getTime() ?? 0,
        async readAt(byte, length) {
          await nextTurn();
          using file = Deno.openSync(path);
          return readAt(file, byte, Math.max(0, Math.min(length, size - byte)));
        },
      });
    }
    return files;
  }
}
