/** The options that `copy` and `peek` give to their source. */
import type { Address } from "../../../connectors/shared/contract/address.ts";
import type { CopyOptions } from "./copy.ts";
import { mayBeSet } from "./table_names.ts";

export type Options = Readonly<Record<string, unknown>>;

/** The files of an address get `auto` as their format and their types. The source of a pipeline, which has no address, keeps its own. */
export function readingOptions(given: CopyOptions, from?: Address): Options {
  const { format, encoding, delimiter, columns, sheet, types, headers } = given;
  const named = Object.entries({
    format,
    encoding,
    delimiter,
    skip_lines: given.skipLines,
    columns,
    records_at: given.recordsAt,
    sheet,
    types: withOtherColumns(types),
    headers,
  }).filter(([, value]) => value !== undefined);
  return {
    ...from?.hasFiles && { format: "auto", types: "auto" },
    ...from?.hasLooseTypes && { types: "auto" },
    ...Object.fromEntries(named),
    ...given.read,
  };
}

/** The columns that `--types` does not name get `auto`. */
export function withOtherColumns(
  types: CopyOptions["types"],
): CopyOptions["types"] {
  return typeof types === "object" ? { "*": "auto", ...types } : types;
}

/** The tables of a set of files. `table` names one only with `choosesTable`, because for a database as TO it names the target. */
export function setOptions(
  from: Address,
  given: CopyOptions,
  choosesTable: boolean,
): Options {
  const tables = listOf(choosesTable && given.table || given.tables);
  return mayBeSet(from) && tables.length > 0 ? { tables } : {};
}

export function listOf(names: string | readonly string[] = []): string[] {
  return [names].flat();
}
