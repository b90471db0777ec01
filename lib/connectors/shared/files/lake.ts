/**
 * What a source of files or objects knows of the data set in its folders: the columns in their names, the
 * leftovers of its writers, and the logs of tables. Paths have `/` between their names.
 */
import { crc32 } from "node:zlib";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import { advised, ofSource } from "../../../base/problem.ts";
import type { ReadGap } from "../contract/contract.ts";
import { DeltaLog, type ListLog } from "./delta_log.ts";
import {
  type Changes,
  type LostFiles,
  type Progress,
  type Rewrites,
  rewritesOf,
} from "./delta_rewrites.ts";
import {
  type FolderColumns,
  FolderTypes,
  isPair,
  type Pairs,
  pairsOf,
} from "./folder_columns.ts";
import type { LakeOptions } from "./format_options.ts";
import {
  listsChanges,
  lockFile,
  logFolders,
  tableKindOf,
} from "../formats/lake_names.ts";
import { lakeTablesMax } from "./limits.ts";

/** The files and folders that one listing has left out. */
export class Leftovers {
  count = 0;
  first: string | undefined;
  /** The first file that changes or deletes rows of other files. */
  changes: string | undefined;
  /** The kind of each table, by the start of its paths. */
  readonly tables = new Map<string, string>();

  add(path: string): void {
    this.count++;
    this.first ??= path;
    this.noteTable(path);
  }

  /** Notes a table if this path leads to its log or to its changes. */
  noteTable(path: string): void {
    const names = path.split("/");
    const at = names.findIndex((name, n) => tableKindOf(name, names[n - 1]));
    if (at < 0 && listsChanges(names.at(-1)!)) this.changes ??= path;
    if (at < 0 || this.tables.size > lakeTablesMax) return;
    const kind = tableKindOf(names[at]!, names[at - 1])!;
    const root = names.slice(0, kind === "Iceberg" ? at - 1 : at);
    this.tables.set(root.map((name) => `${name}/`).join(""), kind);
  }
}

export class Lake {
  readonly #options: LakeOptions;
  readonly #log: Log | undefined;
  readonly #types = new FolderTypes();
  /** The number of names that the user has written out. */
  readonly #written: number;
  /** The places of logs whose table the base lies inside. The listing does not show them. */
  readonly logsAbove: readonly string[];
  #lastFolder = "";
  #loggedCount = 0;
  #changes: string | undefined;
  /** The first table of the last listing for which there was no room. */
  #surplus: string | undefined;
  /** By the start of their paths. Only a table of Delta Lake has a log that the source can read. */
  readonly #tables = new Map<string, { kind: string; log?: DeltaLog }>();

  /**
   * `base` is the start of all paths that the user has written out. Only the pairs at its end are columns,
   * so a folder above the data set is none.
   */
  constructor(base: string, options: LakeOptions, log?: Log) {
    this.#options = options;
    this.#log = log;
    const names = base.split("/").slice(0, -1), depth = depthOf(names);
    this.#written = names.length + Number(!/(^|\/)$/.test(base));
    const roots = [
      ...depth < names.length ? [depth] : [],
      ...names[depth - 1] === "data" ? [depth - 1] : [],
    ];
    this.logsAbove = options.all_files
      ? []
      : roots.flatMap((end) =>
        logFolders.map((name) => [...names.slice(0, end), name].join("/"))
      );
  }

  /** Takes a file of a listing. */
  see(path: string): void {
    const folder = path.slice(0, path.lastIndexOf("/") + 1);
    if (folder === this.#lastFolder) return;
    this.#lastFolder = folder;
    this.#types.add(this.#pairsOf(path));
  }

  columnsOf(path: string): FolderColumns | undefined {
    const pairs = this.#pairsOf(path);
    const isOptional = this.#options.folder_columns === undefined;
    return pairs.size > 0
      ? this.#types.columnsOf(pairs, isOptional)
      : undefined;
  }

  /** Differs for files whose folders give other values. Zero for a file without such folders. */
  partitionOf(path: string): number {
    const pairs = this.#pairsOf(path);
    return pairs.size > 0 ? crc32(JSON.stringify([...pairs])) : 0;
  }

  /** True if the log of a table says that this file is no part of it. */
  isRemoved(path: string): boolean {
    if (this.#tables.size === 0) return false;
    return this.#logsOver(path)
      .some(([root, log]) => log.lacks(path.slice(root.length)));
  }

  /** True for a data file in the folder of a table whose log the source reads. */
  isLogged(path: string): boolean {
    return this.#tables.size > 0 && path.endsWith(".parquet") &&
      this.#logsOver(path).length > 0;
  }

  /** Compares the logs with the cursor. `found` has each logged file of a listing, also the removed ones. */
  async rewrites(
    found: ReadonlyMap<string, Progress>,
    lost: LostFiles | undefined,
  ): Promise<Rewrites & { readonly gaps: readonly ReadGap[] }> {
    const copies = new Set<string>(), originals = new Set<string>();
    const sent: string[] = [], gaps: ReadGap[] = [];
    const settled: boolean[] = [];
    const byRoot = Map.groupBy(found, ([it]) => this.#logsOver(it).at(-1)![0]);
    for (const [root, { log }] of this.#tables) {
      if (!log) continue;
      const own = byRoot.get(root) ?? [];
      const table = await rewritesOf({
        files: new Map(own.map(([path, it]) => [path.slice(root.length), it])),
        lost: lost && { ...lost, matches: (it) => lost.matches(root + it) },
        has: (path) => !log.lacks(path),
        commits: log.commits(),
      });
      for (const path of table.copies) copies.add(root + path);
      for (const path of table.originals) originals.add(root + path);
      for (const path of table.sent) sent.push(root + path);
      settled.push(table.isSettled);
      const gap = gapOf(root, table, lost && log.oldestVersion);
      if (gap) gaps.push(gap);
    }
    const isSettled = settled.length > 0 && settled.every(Boolean);
    return { copies, originals, sent, isSettled, gaps };
  }

  /** With the start of the paths of each table. The outermost is first. */
  #logsOver(path: string): (readonly [root: string, log: DeltaLog])[] {
    const logs: [string, DeltaLog][] = [];
    let end = 0;
    do {
      const root = path.slice(0, end), log = this.#tables.get(root)?.log;
      if (log) logs.push([root, log]);
    } while ((end = path.indexOf("/", end) + 1) > 0);
    return logs;
  }

  /** Reads the logs. It comes before a listing, so that each file of a log is in that listing. */
  async refresh(list: ListLog): Promise<void> {
    for (const { log } of this.#tables.values()) await log?.refresh(list);
  }

  /** Takes the tables that a listing has found. Returns true if `refresh` and another listing must follow. */
  adopt({ tables }: Leftovers): boolean {
    let hasNewLog = false;
    for (const [root, kind] of tables) {
      if (this.#tables.has(root) || this.#tables.size >= lakeTablesMax) {
        continue;
      }
      const isDelta = kind === "Delta Lake";
      this.#tables.set(root, {
        kind,
        ...isDelta && { log: new DeltaLog(root) },
      });
      hasNewLog ||= isDelta;
    }
    return hasNewLog;
  }

  /** Throws if the files of the last listing do not give the rows of their tables. Call it before the first row. */
  requireRows(): void {
    if (this.#surplus !== undefined) {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `The source follows the logs of at most ${lakeTablesMax} tables, so the records of ${
          quote(this.#surplus)
        } can have deleted rows. Divide the tables between several sources`,
      );
    }
    const fault = this.#fault;
    if (fault === undefined) return;
    throw new ConveyorError(
      Code.FailedPrecondition,
      advised(
        `${fault}. So its files can have deleted rows and old values. Export the table with its own engine, and read the export`,
        [ofSource(
          "To read them anyway, match only the data files, and set",
          "all_files",
          true,
        )],
      ),
    );
  }

  get #fault(): string | undefined {
    for (const [root, { kind, log }] of this.#tables) {
      const obstacle = log ? log.obstacle : "the source cannot read its log";
      if (obstacle) {
        return `${quote(root || "./")} is a table of ${kind}, and ${obstacle}`;
      }
    }
    return this.#changes &&
      `The source cannot apply the changes in ${
        quote(this.#changes)
      } to their table`;
  }

  /** A job that keeps running adds leftovers all the time, so a count is logged only if it has doubled. */
  report({ count, first, changes, tables }: Leftovers): void {
    this.#surplus = this.#tables.size < lakeTablesMax
      ? undefined
      : tables.keys().find((root) => !this.#tables.has(root));
    this.#changes = changes;
    if (count > 2 * this.#loggedCount) {
      const what = lockFile.test(first!.replace(/.*\//s, ""))
        ? "Lock files of open spreadsheets"
        : "Markers and leftovers of jobs";
      this.#log?.warn(`${what} are left out`, { count, first });
      this.#loggedCount = count;
    }
  }

  #pairsOf(path: string): Pairs {
    const isOff = this.#options.folder_columns === false || !path.includes("=");
    const folders = isOff ? [] : path.split("/").slice(0, -1);
    return pairsOf(folders.slice(depthOf(folders.slice(0, this.#written))));
  }
}

/** Lost files have no paths, so the start of the log names their gap. */
function gapOf(
  root: string,
  { change, expired }: Changes,
  oldestVersion: number | undefined,
): ReadGap | undefined {
  const table = `the Delta table ${quote(root || "./")}`;
  const gap = (id: string, cause: string): ReadGap => ({
    kind: "gap",
    id: `delta ${crc32(root)} ${id}`,
    what:
      `${cause}. The source sends no deletes, and would send the other rows of those files again`,
    wayOut: "For an exact copy, load the table again into an empty target",
    onGap: "stop",
  });
  if (change) {
    return gap(
      `${change.version} ${change.modifiedMs}`,
      `Commit ${change.version} of ${table} deletes or changes rows that may have been read`,
    );
  }
  return expired && gap(
    `expired ${crc32(expired.toSorted().join())} ${oldestVersion ?? ""}`,
    `Commits of ${table} have expired, and may have deleted or changed rows of files that were read`,
  );
}

/** The number of folders before the pairs at the end. */
function depthOf(folders: readonly string[]): number {
  return folders.findLastIndex((each) => !isPair(each)) + 1;
}
