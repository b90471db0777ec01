/**
 * Finds the tables that the option `tables` of a source of files stands for.
 *
 *   path          tables       a table   is read with
 *   out/          ["*"]        Album     path: out/Album.parquet
 *   lake/*.csv    ["a*"]       areas     path: lake/areas.csv
 *   book.xlsx     [orders]     Orders    sheet: Orders
 *   answer.json   ["*"]        users     records_at: data.users
 */
import { quote } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import { leftOut } from "../../../base/problem.ts";
import type { BinaryInput } from "../formats/binary_format.ts";
import { tablesInFile } from "../formats/file_tables.ts";
import { DamagedFile, type ReadOptions } from "../formats/format.ts";
import {
  type FoundTable,
  partOf,
  tablesBelow,
} from "../formats/table_files.ts";
import { textPattern } from "../../../core/topology/text_pattern.ts";
import { namedTablesMax } from "./limits.ts";

export interface SetOptions extends ReadOptions {
  readonly path: string | undefined;
  readonly tables: readonly string[] | undefined;
  readonly target_types?: ReadonlyMap<string, unknown> | undefined;
}

/** What a store finds at a path: one file, or the files of a folder or a pattern. `folder` is empty or ends with "/". */
export type Found =
  | {
    readonly file: BinaryInput;
    /** For a download: true if this member only describes its pages. */
    readonly isAboutPages?: (path: string) => boolean;
  }
  | { readonly folder: string; readonly sizes: ReadonlyMap<string, number> };

/** Throws DamagedFile if a pattern stands for no table, or if two tables have one name. */
export async function chosenTables(
  found: Found,
  options: SetOptions,
  log: Log,
): Promise<readonly FoundTable[]> {
  const all = "file" in found
    ? await tablesInFile(found.file, options)
    : tablesBelow(
      Array.from(found.sizes.keys(), (path) => path.slice(found.folder.length)),
      (part) => ({ path: found.folder + part + below(part, options.path!) }),
    );
  const tables = all.filter(({ options }) => options);
  if (tables.length === 0) {
    throw new DamagedFile(
      "it is no set of tables: a folder with files, a workbook, a zip, or a JSON object with arrays of objects",
    );
  }
  const chosen = new Set(options.tables!.flatMap((it) => matching(it, tables)));
  const owners = new Map<string, FoundTable>();
  for (const table of chosen) {
    const owner = owners.getOrInsert(table.name, table);
    if (owner === table) continue;
    throw new DamagedFile(
      `${quote(owner.part)} and ${quote(table.part)} would both be the table ${
        quote(table.name)
      }. Rename one of them`,
    );
  }
  const isAskedFor = nameTest(options.tables!);
  const isAboutPages = ({ isScalar, part }: FoundTable) =>
    isScalar && "file" in found && found.isAboutPages?.(part);
  const others = all.filter((it) =>
    !it.options && !isAboutPages(it) && isAskedFor(it.name)
  );
  if (others.length > 0) {
    const parts = listOf(others.map(({ part }) => part));
    log.warn(
      "Parts that are empty or no tables are left out, and replace no old rows",
      { parts },
      leftOut,
    );
  }
  return [...chosen];
}

/** About the bytes that a source reads for these tables. It reads a JSON document once for each. */
export function bytesOf(found: Found, tables: readonly FoundTable[]): number {
  if ("file" in found) {
    const isJson = "records_at" in tables[0]!.options!;
    return found.file.size * (isJson ? tables.length : 1);
  }
  const parts = new Set(tables.map(({ part }) => part));
  return found.sizes.entries()
    .filter(([path]) => parts.has(partOf(path.slice(found.folder.length))))
    .reduce((sum, [, size]) => sum + size, 0);
}

/** The rest of a pattern also holds in each subfolder. */
function below(part: string, path: string): string {
  if (!part.endsWith("/") || !path.includes("*")) return "";
  const names = path.split("/");
  const first = names.findIndex((name) => name.includes("*"));
  return names.slice(names[first] === "**" ? first : first + 1).join("/");
}

/** The case of letters counts only if a table has this very name. */
function matching(
  pattern: string,
  tables: readonly FoundTable[],
): readonly FoundTable[] {
  const exact = tables.filter(({ name }) => name === pattern);
  const matches = nameTest([pattern]);
  const found = exact[0] ? exact : tables.filter(({ name }) => matches(name));
  if (found.length > 0) return found;
  throw new DamagedFile(
    `it has no table ${quote(pattern)}, but ${
      listOf(tables.map(({ name }) => name))
    }`,
  );
}

/** As for a database, a name can have quotes. */
function nameTest(patterns: readonly string[]): (name: string) => boolean {
  const tests = patterns.map((each) =>
    textPattern(each.replace(/^"(.*)"$/s, "$1").toLowerCase())
  );
  return (name) => tests.some((test) => test(name.toLowerCase()));
}

export function listOf(names: readonly string[]): string {
  const more = names.length - namedTablesMax;
  return names.slice(0, namedTablesMax).map(quote).join(", ") +
    (more > 0 ? ` and ${more} more` : "");
}
