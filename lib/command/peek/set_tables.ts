/** Asks a source of files for its tables. Only Deno can import this file. */
import { quote } from "../../base/errors.ts";
import { shellWord } from "../../base/option_words.ts";
import type { Address } from "../../connector/address.ts";
import type { NamedConnector } from "../../connector/defined_options.ts";
import { namedTablesMax } from "../../connector/files/limits.ts";
import type { Target } from "../copy/target_columns.ts";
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

/** `--table NAME` names only the target, which can surprise if a workbook or a document has a part of that name. */
export async function unreadPart(
  from: Address,
  { copy: { source: { name, options } }, timeoutMs }: Target,
  table: string,
): Promise<string | undefined> {
  const isDocument = /\.(xls[xm]|json(\.\w+)?)$/i.test(from.name ?? "");
  // A stream comes only once.
  if (!isDocument || from.isStream || options.sheet || options.records_at) {
    return;
  }
  const source = {
    name,
    role: "source",
    options: JSON.stringify(options),
  } as const;
  const [part] = await firstTables(source, table, timeoutMs);
  if (!part) return;
  const [first] = /\.xls.$/i.test(from.name!)
    ? await firstTables(source, "*", timeoutMs)
    : [];
  if (first?.table === part.table) return;
  return `--table names only the table in TO. To read ${
    quote(part.table)
  } of FROM, use --tables ${shellWord(part.table)} in its place`;
}
