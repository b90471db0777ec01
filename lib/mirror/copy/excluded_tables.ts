// Pure: no I/O, no clock, no randomness.
/** Lets a table of `exclude` wait if it gets a name that the patterns stand for. */
import { quote } from "../../base/errors.ts";
import type { TableName } from "../../connector/contract.ts";
import {
  hasWildcard,
  matcherOf,
} from "../../connector/names/table_patterns.ts";

/** The name of the text in the memory of the stage. */
export const excludedTablesName = "excluded tables";

/** The entry of `exclude` for each table's id. The cluster stores it, so later versions must read this form. */
export type ExcludedTables = { readonly [id: number]: string };

/** `all` has each table of the database. A table may take the name of a table that `wasSent`, and replace it. */
export function excludedTables(
  before: ExcludedTables,
  all: readonly (TableName & { readonly id: number })[],
  { tables = [], exclude = [] }: {
    readonly tables?: readonly string[] | undefined;
    readonly exclude?: readonly string[] | undefined;
  },
  wasSent: (table: TableName) => boolean,
): ExcludedTables {
  const isNamed = matcherOf(tables.filter((name) => !hasWildcard(name)));
  const tests = exclude.map((pattern) => matcherOf([pattern]));
  return Object.fromEntries(all.flatMap((table) => {
    const { id, schema, name } = table, old = before[id];
    const pattern = exclude.find((_, n) => tests[n]!(schema, name)) ??
      (old && exclude.includes(old) && !wasSent(table) && old);
    return pattern && !isNamed(schema, name) ? [[id, pattern]] : [];
  }));
}

export function renamedDoubt(pattern: string): string {
  return `"exclude" has ${
    quote(pattern)
  }, which matches its present or an earlier name. Name it in "exclude", or in "tables" to send it`;
}
