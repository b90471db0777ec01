/** Finds and opens the files of a `file` source. No link leads out of the granted folders. */
import { basename, dirname, join } from "node:path";
import { systemClock } from "../../../base/clock.ts";
import { messageOf } from "../../../base/errors.ts";
import { nextTurn } from "../../../base/pause.ts";
import type { StageContext } from "../../contract.ts";
import { filesPerTurn, folderClockMs } from "../../limits.ts";
import { grantedPath, realPath } from "../../parts/granted_path.ts";
import { ifFound } from "./disk.ts";
import { identityOf } from "./file_cursor.ts";

export interface FoundFile {
  readonly id: string;
  readonly path: string;
  /** The path without links. */
  readonly real: string;
  readonly size: number;
  readonly modifiedMs: number;
}

export interface Listing {
  /** By identity, the oldest file first. */
  readonly files: ReadonlyMap<string, FoundFile>;
  /** The errors of the names that cannot be looked at, by their paths. */
  readonly faults: ReadonlyMap<string, string>;
  /** The targets of the links, also if they do not exist. */
  readonly targets: readonly string[];
}

export async function matchingFiles(
  path: string,
  stage: StageContext,
  countMax = Infinity,
): Promise<Listing> {
  if (ifFound(() => Deno.statSync(path))?.isDirectory) {
    throw new Error(`it is a folder; to read its files, write "${path}/*"`);
  }
  const pattern = patternOf(path);
  const matches = (name: string) => pattern.test(name) && countMax-- > 0;
  return await filesIn(dirname(path), matches, stage);
}

/** As in a shell, `*` does not match the dot of a hidden file. */
export function patternOf(path: string): RegExp {
  const parts = basename(path).split(/\*+/).map(RegExp.escape);
  const visible = parts[0] === "" ? "(?!\\.)" : "";
  return new RegExp(`^${visible}${parts.join(".*")}$`, "s");
}

/** All files in the folders where a rotation can have put a matching file. */
export async function filesAround(
  path: string,
  { targets }: Listing,
  stage: StageContext,
): Promise<FoundFile[]> {
  const listings = [await filesIn(dirname(path), () => true, stage)];
  const folders = new Set(targets.map((target) => dirname(target)));
  folders.delete(realPath(dirname(path)));
  for (const folder of folders) {
    // The source may be allowed to read a target, but not to list its folder.
    const listing = await filesIn(folder, () => true, stage).catch(() => {});
    if (listing) listings.push(listing);
  }
  return listings.flatMap(({ files }) => [...files.values()]);
}

/** A text that changes with the names in the folder of `path`. Undefined just after a change. */
export function folderVersion(path: string): string | undefined {
  let info: Deno.FileInfo;
  try {
    info = Deno.statSync(dirname(path));
  } catch {
    // The listing reports the error.
    return undefined;
  }
  const changedMs = info.ctime?.getTime() ?? Infinity;
  return systemClock.nowMs() - changedMs > folderClockMs
    ? `${identityOf(info)} ${changedMs}`
    : undefined;
}

/** Returns undefined if the name is gone, or belongs to another file by now. */
export function openFound(
  { id, path }: FoundFile,
  stage: StageContext,
): Deno.FsFile | undefined {
  const file = ifFound(() => Deno.openSync(grantedPath(path, stage)));
  if (file === undefined || identityOf(file.statSync()) === id) return file;
  file.close();
  return undefined;
}

/** Throws the first of these errors of files. */
export function failOn(faults: Listing["faults"]): void {
  for (const [path, error] of faults) {
    throw new Error(`${JSON.stringify(path)}: ${error}`);
  }
}

/** Lets the other stages of the thread work during a loop over many files. */
export async function* inTurns<T>(files: Iterable<T>): AsyncGenerator<T> {
  let count = 0;
  for (const file of files) {
    if (++count % filesPerTurn === 0) await nextTurn();
    yield file;
  }
}

async function filesIn(
  folder: string,
  matches: (name: string) => boolean,
  stage: StageContext,
): Promise<Listing> {
  const realFolder = realPath(grantedPath(folder, stage));
  const entries = Array.from(Deno.readDirSync(realFolder))
    .filter(({ name }) => matches(name))
    .sort((a, b) => a.name < b.name ? -1 : 1);
  const files: FoundFile[] = [], targets: string[] = [];
  const faults = new Map<string, string>();
  const [start, realStart] = [folder, realFolder]
    .map((each) => join(each, "x").slice(0, -1));
  for (const [at, { name, isSymlink }] of entries.entries()) {
    if ((at + 1) % filesPerTurn === 0) await nextTurn();
    const path = start + name;
    try {
      const real = isSymlink
        ? realPath(grantedPath(path, stage))
        : realStart + name;
      if (isSymlink) targets.push(real);
      // `real` has no link. If it has become one, it is no file.
      const info = ifFound(() => Deno.lstatSync(real));
      if (info?.isSymlink) throw new Error("its links form a loop");
      if (!info?.isFile) continue;
      const modifiedMs = info.mtime?.getTime() ?? 0;
      files.push({
        id: identityOf(info),
        path,
        real,
        size: info.size,
        modifiedMs,
      });
    } catch (error) {
      faults.set(path, messageOf(error));
    }
  }
  files.sort((a, b) => a.modifiedMs - b.modifiedMs);
  const byId = new Map<string, FoundFile>();
  for (const file of files) if (!byId.has(file.id)) byId.set(file.id, file);
  return { files: byId, faults, targets };
}
