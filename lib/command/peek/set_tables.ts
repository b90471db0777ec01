/** Asks a source of files for its tables. Only Deno can import this file. */
import { quote } from "../../base/errors.ts";
import { shellWord } from "../../base/option_words.ts";
import type { NamedConnector } from "../../connector/defined_options.ts";
import { namedTablesMax } from "../../connector/files/limits.ts";
import { Sample } from "./sample.ts";

interface ListedTable {
  readonly table: string;
  readonly columns: readonly string[];
}

/** The first tables that `pattern` stands for. Empty if the source is no set, or fails: its own read says why. */
export async function firstTables(
  source: NamedConnector,
  pattern: string,
  timeoutMs: number,
): Promise<readonly ListedTable[]> {
  const given = { ...JSON.parse(source.options), tables: [pattern] };
  const set = { ...source, options: JSON.stringify(given) };
  return await Sample.of(set, timeoutMs, () => {}, namedTablesMax, true)
    .then((sample) => sample.rows<ListedTable>(), () => []);
}

/**
 * `--table NAME` has always named the table that gets all rows of the files. It chooses a table of the source only if
 * that result would be wrong: NAME is a sheet or an array, or a file beside files with other columns.
 */
export async function choosesTable(
  source: NamedConnector,
  { name, isDocument }: { readonly name: string; readonly isDocument: boolean },
  timeoutMs: number,
  note: (text: string) => void,
): Promise<boolean> {
  const [named] = await firstTables(source, name, timeoutMs);
  if (!named) return false;
  const others = (await firstTables(source, "*", timeoutMs))
    .filter(({ table }) => table !== named.table);
  if (others.length === 0) return isDocument;
  const own = new Set(named.columns);
  const isChosen = isDocument || others.map(({ columns }) => new Set(columns))
    .some((other) => !own.isSubsetOf(other) && !own.isSupersetOf(other));
  note(
    isChosen
      ? `Only the table ${
        quote(named.table)
      } of FROM is read. Others, such as ${
        quote(others[0]!.table)
      }, are left out`
      : `All files of FROM are read, because their columns are alike. For only ${
        quote(named.table)
      }, use --tables ${shellWord(name)}`,
  );
  return isChosen;
}
