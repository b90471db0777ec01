/**
 * Decides what the commits that replace files of a Delta table mean for a source. It stores nothing, because the
 * cursor says which files were read, and replaced files stay in the folder until a vacuum.
 *
 *   commit                      read before   result
 *   compacts a and b into c     nothing       c is read
 *   compacts a and b into c     a and b       c counts as read
 *   compacts a and b into c     a             b is read in place of c. At the next listing, c counts as read
 *   deletes rows: a becomes c   a             a gap, because the sinks have those rows
 *   the same, and a vacuum      a lost file   a gap, because the lost file can be a
 *   has expired, and took a     a             a gap, because a checkpoint does not say where the rows of a are
 *
 * The cursor then forgets a. Otherwise a would look like the last case when its commit expires. But while an unread
 * file has copies of sent rows, the cursor must keep a lost file. Otherwise a crash would hide a delete in that copy.
 */

/** What the cursor says about a file. */
export type Progress = "unread" | "begun" | "read";

export interface Commit {
  readonly version: number;
  readonly modifiedMs: number;
  readonly added: readonly string[];
  readonly removed: readonly string[];
  /** False if it only moves rows to other files. */
  readonly changesData: boolean;
}

export interface Rewrites {
  /** Files of the table whose rows come from other files. The source must not read them. */
  readonly copies: Set<string>;
  /** The copies whose rows have all been sent. The cursor must count them as read. */
  readonly sent: string[];
  /** Replaced files that stand for the other copies. The source treats them as files of the table. */
  readonly originals: Set<string>;
  /** True if no unread file has copies of sent rows. The cursor can then forget the files that have left. */
  readonly isSettled: boolean;
}

export interface Changes {
  /** The last commit that has deleted or changed rows which can have been read. */
  readonly change: Commit | undefined;
  /** Set if an expired commit can have done that. It has the paths of the files, unless they are lost. */
  readonly expired: readonly string[] | undefined;
}

/** The cursor has files that the folder lacks. It has no paths, so each vacuumed file can be one of them. */
export interface LostFiles {
  /** The time of the newest file that was read. The source has seen all earlier commits. */
  readonly newestMs: number;
  /** False for a path that the source leaves out. */
  readonly matches: (path: string) => boolean;
}

export interface Table {
  /** The files that the source has found, also the replaced ones. */
  readonly files: ReadonlyMap<string, Progress>;
  readonly lost: LostFiles | undefined;
  readonly has: (path: string) => boolean;
  /** The newest first. */
  readonly commits: AsyncIterable<Commit>;
}

type Replacement = Pick<Commit, "added" | "removed">;

export async function rewritesOf(table: Table): Promise<Rewrites & Changes> {
  const { files } = table, isKnown = knownIn(files);
  const { commits, isWhole } = await openCommits(table);
  /** For each copy, the files that it comes from. They are no copies. */
  const origins = new Map<string, readonly string[]>();
  const originsOf = (path: string) => origins.get(path) ?? [path];
  for (const commit of commits) {
    if (commit.changesData) continue;
    for (const { added, removed } of byFolder(commit)) {
      const from = [...new Set(removed.flatMap(originsOf))];
      if (added.some(isKnown) || !from.some(isKnown)) continue;
      // A file that a vacuum has deleted can be unread, so its copy must be read.
      if (!from.every((path) => files.has(path))) continue;
      for (const path of added) origins.set(path, from);
    }
  }
  const copies = new Set(origins.keys().filter(table.has));
  const sent: string[] = [], originals = new Set<string>();
  for (const [from, paths] of Map.groupBy(copies, originsOf)) {
    if (from.every((path) => files.get(path) === "read")) sent.push(...paths);
    else for (const path of from) originals.add(path);
  }
  const { change, holders } = followSentRows(table, commits);
  const isSettled = originals.size === 0 &&
    !holders.difference(new Set(sent)).values()
      .some((path) => table.has(path) && files.get(path) === "unread");
  const expired = isWhole ? undefined : leftUnseen(table, commits);
  return { copies, sent, originals, isSettled, change, expired };
}

/** Undefined if each file of the cursor is in the table, or has left it by one of the commits. */
function leftUnseen(
  { files, lost, has }: Table,
  commits: readonly Commit[],
): readonly string[] | undefined {
  const removed = new Set(commits.flatMap(({ removed }) => removed));
  const paths = files.keys().filter(knownIn(files))
    .filter((path) => !has(path) && !removed.has(path)).toArray();
  return lost || paths.length > 0 ? paths : undefined;
}

/** `holders` are the files into which compactions have copied sent rows. */
function followSentRows(
  { files, lost }: Table,
  commits: readonly Commit[],
): Pick<Changes, "change"> & { readonly holders: ReadonlySet<string> } {
  const isKnown = knownIn(files), holders = new Set<string>();
  const passed = commits.findLastIndex(({ added }) => added.some(isKnown));
  let change: Commit | undefined;
  for (const [at, commit] of commits.entries()) {
    const hasSentRows = (path: string): boolean =>
      isKnown(path) || holders.has(path) ||
      isAfterLastRead(commit, lost) && !files.has(path) && lost!.matches(path);
    if (commit.changesData) {
      if (at > passed && commit.removed.some(hasSentRows)) change = commit;
      continue;
    }
    for (const { added, removed } of byFolder(commit)) {
      if (removed.some(hasSentRows)) added.forEach((it) => holders.add(it));
    }
  }
  return { change, holders };
}

function isAfterLastRead(commit: Commit, lost: LostFiles | undefined): boolean {
  return commit.modifiedMs >= (lost?.newestMs ?? Infinity);
}

/**
 * The latest commits, oldest first. They reach back to the last begun commit, and to the commit of each unread file.
 * `isWhole` is false if commits can have expired before the source has seen them.
 */
async function openCommits(
  table: Table,
): Promise<{ commits: Commit[]; isWhole: boolean }> {
  const { files, lost, has, commits } = table;
  const isKnown = knownIn(files), open: Commit[] = [];
  const hasKnown = files.keys().some(isKnown);
  if (!hasKnown && !lost) return { commits: open, isWhole: true };
  const sought = new Set(files.keys().filter((it) => has(it) && !isKnown(it)));
  let hasBegun = false, isWhole = false;
  for await (const commit of commits) {
    isWhole ||= commit.version === 0 ||
      lost !== undefined && !isAfterLastRead(commit, lost);
    if (!hasKnown && !isAfterLastRead(commit, lost)) break;
    open.push(commit);
    hasBegun ||= commit.added.some(isKnown);
    const isSought = commit.added.filter((it) => sought.delete(it)).length > 0;
    if (isSought || !hasBegun) {
      const from = commit.changesData && hasBegun ? [] : commit.removed;
      for (const path of from) if (!isKnown(path)) sought.add(path);
    }
    if (hasBegun && sought.size === 0) break;
  }
  return { commits: open.reverse(), isWhole: isWhole || hasBegun };
}

function knownIn(files: Table["files"]): (path: string) => boolean {
  return (path) => (files.get(path) ?? "unread") !== "unread";
}

/** Rows stay in their partition, and a source can read only some. If the folders change, they are no partitions. */
function byFolder(commit: Commit): readonly Replacement[] {
  const folderOf = (path: string) => path.slice(0, path.lastIndexOf("/") + 1);
  const added = Map.groupBy(commit.added, folderOf);
  const removed = Map.groupBy(commit.removed, folderOf);
  if (new Set(added.keys()).symmetricDifference(removed).size > 0) {
    return [commit];
  }
  return Array.from(added, ([folder, paths]) => ({
    added: paths,
    removed: removed.get(folder)!,
  }));
}
