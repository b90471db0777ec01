/**
 * Deletes or moves the files of a drop folder. A file is done when the cluster has stored a cursor with
 * its last bookmark, it has not changed since, and no writer is known to have it open.
 *
 * A writer can append to a name or replace it between a check and a removal. So the file is first renamed
 * into a hidden folder, and checked there. A file that fails this check, or that a crash has left there,
 * goes back to its name.
 */
import { basename, dirname, join, relative, sep } from "node:path";
import { shellWord } from "../../base/option_words.ts";
import { systemClock } from "../../base/clock.ts";
import { messageOf, quote } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import { processPermits } from "../../base/permissions.ts";
import type { ReadStart, StageContext } from "../shared/contract/contract.ts";
import { realPath } from "../../base/real_path.ts";
import {
  grantedPath,
  isInside,
  routerFileTest,
} from "../shared/files/granted_path.ts";
import type { FileSourceOptions } from "./definition.ts";
import { bookmarkText } from "./file_cursor.ts";
import { hasIdentity } from "./file_identity.ts";
import { filePollMs } from "./limits.ts";
import { type FoundFile, inTurns, matchingFiles } from "./listing.ts";
import type { SourceFile } from "./open_binary_file.ts";
import { OpenWriters } from "./open_writers.ts";
import { baseFolder, PathPattern } from "./path_pattern.ts";
import { RemovedFiles } from "./removed_files.ts";

/** Time after which a `file` source tries again if it could not delete or move a file. */
export const fileRemovalRetryMs = 10_000;

/** Has subfolders with random names, so that two files of one name can be in it. */
const claimsName = ".conveyor-done";

export class DoneFiles {
  /** The time until all files that wait were quiet for long enough. Undefined if no file waits. */
  waitMs: number | undefined;
  /** Says why a file could not be removed. */
  fault: string | undefined;
  /** The last cursor that the cluster has stored. */
  stored: string;
  readonly removed = new RemovedFiles();
  readonly writers = new OpenWriters();
  readonly #options: FileSourceOptions;
  readonly #stage: StageContext;
  /** The hidden folders that may have files. */
  readonly #claims = new Set<string>();
  /** For some of them, an empty subfolder that the next file can use. */
  readonly #spare = new Map<string, string>();
  /** The files whose writer the log has named. */
  readonly #logged = new WeakSet<SourceFile>();
  #retryMs = -Infinity;

  constructor(options: FileSourceOptions, stored: string, stage: StageContext) {
    this.#options = options;
    this.#stage = stage;
    this.stored = stored;
  }

  /** Puts back what a crash has left. It must come before the first scan. */
  async recover(): Promise<void> {
    requireRemovable(this.#options, this.#stage);
    const { folders } = await matchingFiles(this.#options, this.#stage, 0);
    for (const { real } of folders) this.#claims.add(join(real, claimsName));
    await this.#putBack();
  }

  /** True if the file will be removed. The writer of an empty file may have only opened it. */
  takes(file: SourceFile, found: FoundFile): boolean {
    return this.#infoOf(file, found) !== undefined;
  }

  /** True if a process is known to have the file open for writing. */
  async hasWriter(file: SourceFile, found = file.found): Promise<boolean> {
    const process = await this.writers.writerOf(found);
    if (process === undefined) return false;
    if (!this.#logged.has(file)) {
      this.#stage.log.warn("File stays until its writer closes it", {
        file: found.path,
        process,
      });
    }
    this.#logged.add(file);
    return true;
  }

  /** Removes the open files that are done, and passes them to `removed`. */
  async remove(
    open: Map<string, SourceFile>,
    matching: ReadonlyMap<string, FoundFile>,
    nowMs: number,
  ): Promise<void> {
    if (nowMs < this.#retryMs) return;
    this.writers.expire();
    const stored = new Set(this.stored.split(" "));
    let waitMs: number | undefined, fault: string | undefined;
    for await (const [id, file] of inTurns(open)) {
      const found = matching.get(id), info = found && this.#infoOf(file, found);
      if (!info || file.hasUnreadBytes || !hasSameContent(info, file)) continue;
      const changedMs = (info.ctime ?? info.mtime)?.getTime() ?? 0;
      const leftMs = this.#options.when_done!.after -
        Math.max(0, systemClock.nowMs() - changedMs);
      if (leftMs > 0 || !stored.has(bookmarkText(file.bookmark).slice(1))) {
        waitMs = Math.max(waitMs ?? 0, leftMs);
        continue;
      }
      if (await this.hasWriter(file, found)) continue;
      try {
        if (!this.#removeFile(file, found)) continue;
        open.delete(id);
        this.removed.add(file, nowMs);
      } catch (error) {
        fault ??= `Cannot remove ${quote(found.path)}: ${messageOf(error)}`;
        waitMs ??= 0;
      }
    }
    await this.#putBack();
    if (fault) this.#retryMs = nowMs + fileRemovalRetryMs;
    if (fault && fault !== this.fault) {
      this.#stage.log.warn("Finished file not removed", { error: fault });
    }
    [this.waitMs, this.fault] = [waitMs, fault];
  }

  /** Also waits for the young files. Throws if a file cannot be removed. */
  async removeLast(
    open: Map<string, SourceFile>,
    matching: ReadonlyMap<string, FoundFile>,
    { signal, keepGap }: ReadStart,
  ): Promise<void> {
    await this.remove(open, matching, Infinity);
    if (this.waitMs && !this.fault) {
      await pause(this.waitMs + filePollMs, signal);
      if (!signal.aborted) await this.remove(open, matching, Infinity);
    }
    // No event may follow the end of a read, and a retry would not find this gap again.
    const gap = this.removed.reopenGrown(open, -Infinity);
    if (gap) await keepGap?.(gap);
    if (this.fault) throw new Error(this.fault);
  }

  /** Undefined for a link, and for a file whose content would be lost. */
  #infoOf(file: SourceFile, found: FoundFile): Deno.FileInfo | undefined {
    if (file.isSkipped || file.isOverwritten) return undefined;
    if (file.isDamaged && this.#options.when_done!.delete) return undefined;
    const info = infoOf(found.path);
    return info?.size && hasIdentity(info, found.id) ? info : undefined;
  }

  /** Returns false if the file has changed. */
  #removeFile(file: SourceFile, found: FoundFile): boolean {
    const folder = grantedPath(dirname(found.path), this.#stage);
    const claims = join(folder, claimsName), name = basename(found.path);
    const target = this.#targetOf(found);
    // A link of this name would lead out of the granted folders.
    if (!infoOf(claims)?.isDirectory) Deno.mkdirSync(claims);
    this.#claims.add(claims);
    const own = this.#spare.get(claims) ??
      Deno.makeTempDirSync({ dir: claims });
    const path = join(own, name);
    this.#spare.delete(claims);
    Deno.renameSync(join(folder, name), path);
    const info = Deno.lstatSync(path);
    if (!hasIdentity(info, found.id) || !hasSameContent(info, file)) {
      return false;
    }
    if (target === undefined) Deno.removeSync(path);
    else Deno.renameSync(path, target);
    this.#spare.set(claims, own);
    return true;
  }

  /** A free name in `move_to`, with the folders that the file has below the base of `path`. */
  #targetOf(found: FoundFile): string | undefined {
    const { path, when_done } = this.#options;
    if (when_done!.move_to === undefined) return undefined;
    const wanted = join(
      when_done!.move_to,
      relative(baseFolder(path), found.path),
    );
    const folder = grantedPath(dirname(wanted), this.#stage);
    Deno.mkdirSync(folder, { recursive: true });
    const first = join(folder, basename(wanted));
    const isRouterFile = routerFileTest(this.#stage);
    const isTaken = (path: string) =>
      infoOf(path) || isRouterFile(realPath(path));
    let target = first;
    for (let n = systemClock.nowMs(); isTaken(target); n++) {
      target = `${first}.${Math.floor(n)}`;
    }
    return target;
  }

  /** A file whose name belongs to a newer file stays hidden until that one is done. */
  async #putBack(): Promise<void> {
    this.#spare.clear();
    for await (const claims of inTurns(this.#claims)) {
      try {
        for (const own of foldersIn(claims)) {
          for (const { name } of [...Deno.readDirSync(own)]) {
            // NFS keeps a deleted file under such a name while the file is open.
            if (name.startsWith(".nfs")) continue;
            const path = join(dirname(claims), name);
            if (!infoOf(path)) Deno.renameSync(join(own, name), path);
          }
          if ([...Deno.readDirSync(own)].length === 0) Deno.removeSync(own);
        }
        if (infoOf(claims)?.isDirectory) Deno.removeSync(claims);
        this.#claims.delete(claims);
      } catch {
        // The next call tries again.
      }
    }
  }
}

/** Throws if the options of `when_done` cannot work. */
export function requireRemovable(
  options: FileSourceOptions,
  stage: StageContext,
): void {
  const pattern = new PathPattern(options), { base } = pattern;
  const target = options.when_done!.move_to;
  for (const path of target === undefined ? [base] : [base, target]) {
    if (processPermits.query({ name: "write", path })) continue;
    throw new Error(
      `"when_done" needs to write: start the router with --allow-write=${
        shellWord(path)
      }`,
    );
  }
  if (target === undefined) return;
  const real = realPath(grantedPath(target, stage));
  let existing = real;
  while (!infoOf(existing) && dirname(existing) !== existing) {
    existing = dirname(existing);
  }
  const device = infoOf(existing)?.dev;
  const found = `found ${quote(target)}`;
  if (device !== undefined && device !== Deno.statSync(base).dev) {
    throw new Error(`"move_to" must be on the same file system, ${found}`);
  }
  if (!isInside(base, real)) return;
  let steps = pattern.first, path = base;
  for (const name of relative(realPath(base), real).split(sep)) {
    if (name === "") continue;
    if (pattern.excludes(path = join(path, name), true)) return;
    steps = pattern.below(steps, name, false);
  }
  if (steps.length === 0) return;
  throw new Error(
    `"move_to" must not be a folder that "path" reads, ${found}; choose another one, or add it to "exclude"`,
  );
}

function hasSameContent(info: Deno.FileInfo, file: SourceFile): boolean {
  return info.size === file.size &&
    info.mtime?.getTime() === file.bookmark.modifiedMs;
}

/** Follows no link. */
function foldersIn(folder: string): string[] {
  if (!infoOf(folder)?.isDirectory) return [];
  return Array.from(Deno.readDirSync(folder))
    .filter(({ isDirectory }) => isDirectory)
    .map(({ name }) => join(folder, name));
}

/** Undefined if the name does not exist, or cannot be looked at. */
function infoOf(path: string): Deno.FileInfo | undefined {
  try {
    return Deno.lstatSync(path);
  } catch {
    return undefined;
  }
}
