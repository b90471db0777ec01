/** Finds and opens the files of a `file` source. No link leads out of the granted folders. */
import { basename, dirname, join, sep } from "node:path";
import { systemClock } from "../../base/clock.ts";
import { messageOf } from "../../base/errors.ts";
import { nextTurn } from "../../base/pause.ts";
import { thisSystem } from "../../base/platform.ts";
import { canExist } from "../../base/systems.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import { realPath } from "../../base/real_path.ts";
import { grantedPath, routerFileTest } from "../shared/files/granted_path.ts";
import { Leftovers } from "../shared/files/lake.ts";
import { ifFound } from "./disk.ts";
import { hasIdentity, identityOf, type Recognizer } from "./file_identity.ts";
import { folderClockMs, foldersMax } from "./limits.ts";
import {
  type PathOptions,
  PathPattern,
  stemOf,
  type Steps,
} from "./path_pattern.ts";
import { requireDistinct } from "./twins.ts";

/** Files that a `file` source looks at in a row. Then the other stages of its Worker get a turn. */
export const filesPerTurn = 200;

export interface FoundFile {
  readonly id: string;
  /** With "/" on each system, because the rules for names know no other form. */
  readonly path: string;
  /** The path without links. */
  readonly real: string;
  readonly size: number;
  readonly modifiedMs: number;
  readonly hasHardLinks?: boolean;
}

export interface Listing {
  /** By identity, the oldest file first. */
  readonly files: ReadonlyMap<string, FoundFile>;
  /** The errors of the names that cannot be looked at, by their paths. */
  readonly faults: ReadonlyMap<string, string>;
  /** The targets of the links, also if they do not exist. */
  readonly targets: readonly string[];
  readonly folders: readonly Folder[];
  /** All entries of each folder. Undefined if they are too many to compare in one turn. */
  readonly entries: readonly string[] | undefined;
  readonly leftovers: Leftovers;
}

/** A folder that a listing has looked into. */
export interface Folder {
  readonly path: string;
  readonly real: string;
  readonly steps: Steps;
  /** Its version before the listing. */
  readonly version: string | undefined;
}

export async function matchingFiles(
  options: PathOptions,
  stage: StageContext,
  countMax = Infinity,
): Promise<Listing> {
  const { path } = options, pattern = new PathPattern(options);
  if (
    canExist(path, thisSystem) &&
    ifFound(() => Deno.statSync(path))?.isDirectory
  ) {
    throw new Error(`it is a folder; to read its files, write "${path}/*"`);
  }
  const matches = (name: string, path: string) =>
    pattern.matchesFile(name) && !pattern.excludes(path, false) &&
    countMax-- > 0;
  const { names, ...listing } = await filesOf(pattern, matches, stage, options);
  requireDistinct(names);
  return listing;
}

/** All files in the folders where a rotation can have put a matching file. Those of followed logs must be distinct. */
export async function filesAround(
  options: PathOptions,
  { targets, folders: listed }: Listing,
  stage: StageContext,
  isFollowed: (stem: string) => boolean = () => false,
): Promise<FoundFile[]> {
  // A cursor can name a leftover.
  const pattern = new PathPattern({ ...options, all_files: true });
  const listings = [await filesOf(pattern, () => true, stage, options)];
  const folders = new Set(targets.map((target) => dirname(target)));
  for (const { real, steps } of listed) {
    if (pattern.hasFiles(steps)) folders.delete(real);
  }
  for (const folder of folders) {
    const all = new PathPattern({ path: "*" }, folder);
    // The source may be allowed to read a target, but not to list its folder.
    const listing = await filesOf(all, () => true, stage, options).catch(
      () => {},
    );
    if (listing) listings.push(listing);
  }
  for (const { names } of options.follow ? listings : []) {
    requireDistinct(names, ({ real }) => isFollowed(stemOf(real)));
  }
  return listings.flatMap(({ files }) => [...files.values()]);
}

/** For a source that follows. `matches` gets each path without links. Undefined if the folder cannot be listed. */
export async function filesIn(
  { path, real }: Pick<Folder, "path" | "real">,
  matches: (real: string) => boolean,
  stage: StageContext,
): Promise<FoundFile[] | undefined> {
  const all = new PathPattern({ path: "*", all_files: true }, path);
  const start = join(real, "x").slice(0, -1);
  const listing = await filesOf(all, (name) => matches(start + name), stage, {
    follow: true,
  })
    .catch(() => undefined);
  requireDistinct(listing?.names ?? []);
  return listing?.files.values().filter((file) => dirname(file.real) === real)
    .toArray();
}

/** True if another listing would have the same names. The targets of links can change unseen. */
export function hasSameNames(listing: Listing | undefined): boolean {
  return listing?.targets.length === 0 &&
    listing.folders.every(({ path, version }) =>
      version !== undefined && version === folderVersion(path)
    );
}

/** Reads the folders again, and does not trust their times. The targets of links can change unseen. */
export function hasSameEntries(listing: Listing | undefined): boolean {
  return !!listing?.entries?.every((text, at) => {
    const entries = Array.from(Deno.readDirSync(listing.folders[at]!.real));
    return textOf(entries) === text && !entries.some((it) => it.isSymlink);
  });
}

function textOf(entries: readonly Deno.DirEntry[]): string {
  return entries.map(({ name, isFile }) => (isFile ? "f" : "d") + name).join(
    "/",
  );
}

/** A text that changes with the names in a folder. Undefined just after a change. */
export function folderVersion(folder: string): string | undefined {
  let info: Deno.FileInfo;
  try {
    info = Deno.statSync(folder);
  } catch {
    // The listing reports the error.
    return undefined;
  }
  const changedMs = info.ctime?.getTime() ?? Infinity;
  return systemClock.nowMs() - changedMs > folderClockMs
    ? `${identityOf(info, folder)} ${changedMs}`
    : undefined;
}

/** Returns undefined if the name is gone, or belongs to another file by now. */
export function openFound(
  { id, path }: FoundFile,
  stage: StageContext,
): Deno.FsFile | undefined {
  const file = ifFound(() => Deno.openSync(grantedPath(path, stage)));
  if (file === undefined || hasIdentity(file.statSync(), id)) return file;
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

/**
 * Throws if the base folder cannot be listed. A subfolder is only a fault, and may vanish at any time.
 * Links to one file count once in `files`, and are all in `names`.
 */
async function filesOf(
  pattern: PathPattern,
  matches: (name: string, path: string) => boolean,
  stage: StageContext,
  { follow }: Pick<PathOptions, "follow">,
): Promise<Listing & { readonly names: readonly FoundFile[] }> {
  const names: FoundFile[] = [], targets: string[] = [], folders: Folder[] = [];
  const faults = new Map<string, string>(), leftovers = new Leftovers();
  const enter = (path: string, real: string, steps: Steps): void => {
    if (folders.length >= foldersMax) {
      throw new Error(`at most ${foldersMax} folders may match; use "exclude"`);
    }
    folders.push({ path, real, steps, version: folderVersion(path) });
  };
  const { base } = pattern, isRouterFile = routerFileTest(stage);
  enter(base, realPath(grantedPath(base, stage)), pattern.first);
  const texts: string[] = [];
  let count = 0, entryCount = 0;
  for (const folder of folders) {
    let entries: Deno.DirEntry[] = [];
    try {
      entries = Array.from(Deno.readDirSync(folder.real));
    } catch (error) {
      if (folder === folders[0]) throw error;
      if (!isGone(error)) faults.set(folder.path, messageOf(error));
    }
    entryCount += entries.length;
    if (entryCount <= filesPerTurn) texts.push(textOf(entries));
    const hasFiles = pattern.hasFiles(folder.steps);
    const [start, realStart] = [folder.path, folder.real]
      .map((each) => join(each, "x").slice(0, -1));
    const parent = folder === folders[0] ? "" : basename(folder.path);
    entries.sort((a, b) => a.name < b.name ? -1 : 1);
    for (const { name, isSymlink, isFile } of entries) {
      const path = slashed(start + name);
      const leftover = pattern.leftover(folder.steps, name, parent);
      if (leftover !== undefined) {
        if (leftover) leftovers.add(path);
        else leftovers.noteTable(path);
        continue;
      }
      const mayBeFile = hasFiles && matches(name, path);
      const steps = isFile ? [] : pattern.below(folder.steps, name, isSymlink);
      const mayBeFolder = steps.length > 0 && !pattern.excludes(path, true);
      if (!mayBeFile && !mayBeFolder) continue;
      // A pattern such as `data/*` means the user's files.
      if (isRouterFile(realStart + name)) continue;
      if (++count % filesPerTurn === 0) await nextTurn();
      try {
        const real = isSymlink
          ? realPath(grantedPath(path, stage))
          : realStart + name;
        // `real` has no link. If it has become one, it is no file.
        const info = ifFound(() => Deno.lstatSync(real));
        if (isSymlink && (mayBeFile || !info)) targets.push(real);
        if (info?.isSymlink) throw new Error("its links form a loop");
        if (mayBeFolder && info?.isDirectory) enter(path, real, steps);
        if (!mayBeFile || !info?.isFile) continue;
        const { size } = info, modifiedMs = info.mtime?.getTime() ?? 0;
        // A followed log keeps its identity through its rotations.
        const id = identityOf(info, follow ? stemOf(real) : real);
        const hasHardLinks = (info.nlink ?? 1) > 1;
        names.push({ id, path, real, size, modifiedMs, hasHardLinks });
      } catch (error) {
        faults.set(path, messageOf(error));
      }
    }
  }
  names.sort((a, b) => a.modifiedMs - b.modifiedMs);
  const files = new Map<string, FoundFile>();
  for (const file of names) files.getOrInsert(file.id, file);
  const entries = entryCount <= filesPerTurn ? texts : undefined;
  return { files, names, faults, targets, folders, entries, leftovers };
}

/** The same listing, with the identities that a source knows. */
export function asKnown(listing: Listing, recognized: Recognizer): Listing {
  const { files } = listing;
  if (files.values().every((file) => recognized(file) === file)) return listing;
  const known = files.values().map((file) => {
    const same = recognized(file);
    // If that identity is listed too, it is a file on another disk.
    return files.has(same.id) ? file : same;
  });
  return { ...listing, files: new Map(known.map((file) => [file.id, file])) };
}

export function slashed(path: string): string {
  return path.replaceAll(sep, "/");
}

function isGone(error: unknown): boolean {
  return error instanceof Deno.errors.NotFound ||
    error instanceof Deno.errors.NotADirectory;
}
