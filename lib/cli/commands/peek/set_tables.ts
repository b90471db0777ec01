/** Asks a source of files for its tables. Only Deno can import this file. */
import { quote } from "../../../base/errors.ts";
import { optionStyle, shellWord, worded } from "../../../base/option_words.ts";
import type { Address } from "../../../connectors/shared/contract/address.ts";
import { namedTablesMax } from "../../../connectors/shared/files/limits.ts";
import type { Stage } from "../copy/copy_pipeline.ts";
import { type Look, Sample } from "./sample.ts";

interface ListedTable {
  readonly table: string;
  readonly columns: readonly string[];
}

/** The first tables of a source with `tables`. Empty if it is no set, or fails: its own read says why. */
export function firstTables(
  { name, options }: Stage,
  look: Look,
  max = namedTablesMax,
): Promise<readonly ListedTable[]> {
  const set = {
    name,
    role: "source",
    options: JSON.stringify(options),
  } as const;
  return Sample.of(set, look, () => {}, max, true)
    .then((sample) => sample.rows<ListedTable>(), () => []);
}

/** `--table NAME` names only the target, which can surprise if a workbook or a document has a part of that name. */
export async function unreadPart(
  from: Address,
  { name, options }: Stage,
  table: string,
  look: Look,
): Promise<string | undefined> {
  const isDocument = /\.(xls[xm]|json(\.\w+)?)$/i.test(from.name ?? "");
  // A stream comes only once.
  if (!isDocument || from.isStream || options.sheet || options.records_at) {
    return;
  }
  const first = async (pattern: string) =>
    (await firstTables(
      { name, options: { ...options, tables: [pattern] } },
      look,
      1,
    ))[0]?.table;
  const part = await first(table), isBook = /\.xls.$/i.test(from.name!);
  if (!part || isBook && part === await first("*")) return;
  const tables = optionStyle() === "call"
    ? `tables: ${JSON.stringify(part)}`
    : `--tables ${shellWord(part)}`;
  return `${worded("--table names only the table in TO")}. To read ${
    quote(part)
  } of ${worded("FROM")}, use ${tables} in its place`;
}
