/**
 * What a source of files or objects knows of the data set in its folders: the columns in their names, the
 * leftovers of its writers, and the logs of tables. Paths have `/` between their names.
 */
import { crc32 } from "node:zlib";
import { quote } from "../../base/errors.ts";
import type { Log } from "../../base/log.ts";
import {
  type FolderColumns,
  FolderTypes,
  isPair,
  type Pairs,
  pairsOf,
} from "./folder_columns.ts";
import type { LakeOptions } from "./format_options.ts";
import { logFolders, tableKindOf } from "../../formats/lake_names.ts";
import { lakeTablesMax } from "./limits.ts";

/** The files and folders that one listing has left out. */
export class Leftovers {
  count = 0;
  first: string | undefined;
  /** The kind of each table, by its folder. */
  readonly tables = new Map<string, string>();

  add(path: string): void {
    this.count++;
    this.first ??= path;
    this.noteTable(path);
  }

  /** Notes a table if this path leads to its log. */
  noteTable(path: string): void {
    const names = path.split("/");
    const at = names.findIndex((name, n) => tableKindOf(name, names[n - 1]));
    if (at < 0 || this.tables.size >= lakeTablesMax) return;
    const kind = tableKindOf(names[at]!, names[at - 1])!;
    const root = names.slice(0, kind === "Iceberg" ? at - 1 : at).join("/");
    this.tables.set(root || ".", kind);
  }

  get warnings(): string[] {
    const skipped = `${skippedWords}: ${this.count}, such as ${
      quote(this.first)
    }`;
    return [
      ...this.count > 0 ? [skipped] : [],
      ...this.tables.entries().map(([root, kind]) =>
        `${quote(root)} is a table of ${kind}. ${tableWords}`
      ),
    ];
  }
}

const skippedWords = "Markers and leftovers of jobs are left out";
const tableWords =
  "The source does not read the log of the table, so it also reads deleted rows and old versions of rows. " +
  "Export the table with its own engine, and read the export";

export class Lake {
  readonly #options: LakeOptions;
  readonly #log: Log;
  readonly #types = new FolderTypes();
  /** The number of names that the user has written out. */
  readonly #written: number;
  /** The places of logs whose table the base lies inside. The listing does not show them. */
  readonly logsAbove: readonly string[];
  #lastFolder = "";
  #loggedCount = 0;
  readonly #loggedTables = new Set<string>();

  /**
   * `base` is the start of all paths that the user has written out. Only the pairs at its end are columns,
   * so a folder above the data set is none.
   */
  constructor(base: string, options: LakeOptions, log: Log) {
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

  /** A job that keeps running adds leftovers all the time, so a count is logged only if it has doubled. */
  report({ count, first, tables }: Leftovers): void {
    if (count > 2 * this.#loggedCount) {
      this.#log.warn(skippedWords, { count, first });
      this.#loggedCount = count;
    }
    for (const [table, kind] of tables) {
      const logged = this.#loggedTables;
      if (logged.has(table) || logged.size >= lakeTablesMax) continue;
      logged.add(table);
      this.#log.warn(tableWords, { table, kind });
    }
  }

  #pairsOf(path: string): Pairs {
    const isOff = this.#options.folder_columns === false || !path.includes("=");
    const folders = isOff ? [] : path.split("/").slice(0, -1);
    return pairsOf(folders.slice(depthOf(folders.slice(0, this.#written))));
  }
}

/** The number of folders before the pairs at the end. */
function depthOf(folders: readonly string[]): number {
  return folders.findLastIndex((each) => !isPair(each)) + 1;
}
