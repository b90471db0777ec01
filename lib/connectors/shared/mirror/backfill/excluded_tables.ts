// Pure: no I/O, no clock, no randomness.
/** Keeps the rows of a table of `exclude` out if it is renamed, becomes a partition, or loses one. */
import { quote } from "../../../../base/errors.ts";
import type { TableName } from "../../contract/contract.ts";
import { hasWildcard, matcherOf } from "../../placeholders/table_patterns.ts";
import type { Relative } from "./relatives.ts";

/** The name of the text in the memory of the stage. */
export const excludedTablesName = "excluded tables";

/** The entry of `exclude` for each table's id. The cluster stores it, so later versions must read this form. */
export type ExcludedTables = { readonly [id: number]: string };

/** A partition has the id of the table at the top of its tree. */
export interface ListedTable extends Relative {
  readonly root?: number | null;
}

/** `all` has each table of the database. A table may take the name of a table that `wasSent`, and replace it. */
export function excludedTables(
  before: ExcludedTables,
  all: readonly ListedTable[],
  { tables = [], exclude = [] }: {
    readonly tables?: readonly string[] | undefined;
    readonly exclude?: readonly string[] | undefined;
  },
  wasSent: (table: TableName) => boolean,
): ExcludedTables {
  const isNamed = matcherOf(tables.filter((name) => !hasWildcard(name)));
  const tests = new Map(exclude.map((it) => [it, matcherOf([it])]));
  const now: Record<number, string> = {};
  const partitions = Map.groupBy(all, ({ root }) => root ?? undefined);
  for (const table of partitions.get(undefined) ?? []) {
    const { id, schema, name } = table, old = before[id];
    const own = !isNamed(schema, name) &&
      (exclude.find((it) => tests.get(it)!(schema, name)) ??
        (old && tests.has(old) && !wasSent(table) && old));
    if (own) now[id] = own;
    const parts = partitions.get(id) ?? [];
    // A pattern such as `events_*` is often meant for the time before a partition is attached.
    const mayJoin = (pattern: string): boolean =>
      hasWildcard(pattern) &&
      (isNamed(schema, name) ||
        parts.some((it) =>
          !before[it.id] && tests.get(pattern)!(it.schema, it.name)
        ));
    for (const part of parts) {
      const kept = before[part.id];
      const pattern = own ||
        kept && kept !== old && tests.has(kept) && !mayJoin(kept) && kept;
      if (pattern && !isNamed(part.schema, part.name)) now[part.id] = pattern;
    }
  }
  return now;
}

/** Says why a table waits that is excluded, or has such a partition. */
export function excludedSuspicion(
  excluded: ExcludedTables,
  id: number,
  partitions: readonly Relative[],
): string | undefined {
  if (excluded[id]) return renamedSuspicion(excluded[id]);
  const partition = partitions.find(({ id }) => excluded[id]);
  if (!partition) return undefined;
  const pattern = excluded[partition.id]!;
  return `its partition ${quote(partition.name)} was kept out by ${
    quote(pattern)
  } in "exclude". Detach it, or ${
    hasWildcard(pattern) ? 'name its table in "tables"' : "remove that entry"
  } to send its rows`;
}

export function renamedSuspicion(pattern: string): string {
  return `"exclude" has ${
    quote(pattern)
  }, which matches its present or an earlier name, or a table that had its rows. Name it in "exclude", or in "tables" to send it`;
}
