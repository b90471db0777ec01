/** Warns of what will behave in another way at the target, once for each kind. */
import { listed } from "../../../shared/mirror/name_list.ts";
import { typeNamed } from "../../../shared/column_types/postgres_types.ts";
import type { Index } from "../../../shared/contract/table_definition.ts";
import { lostNames } from "../../../shared/sql/definitions/plan.ts";
import { hasCaselessKey } from "./key_parts.ts";
import type { ColumnPair, TablePair } from "./types.ts";

export function behaviourWarnings(tables: readonly TablePair[]): string[] {
  const made = tables.filter(({ target }) => !target.isAdopted);
  const columns = (test: (column: ColumnPair) => boolean) =>
    made.flatMap((table) =>
      [...table.columns.values()].filter(test).map(({ source }) =>
        `${table.label}.${source.name}`
      )
    );
  const indexes = (test: (index: Index, table: TablePair) => boolean) =>
    tables.flatMap((table) =>
      table.source.indexes.filter((it) => test(it, table)).map(({ name }) =>
        `${table.label}.${name}`
      )
    );
  const losesCase = (column: ColumnPair | undefined) =>
    column !== undefined && column.losses.includes("case") &&
    typeNamed(column.target.type).kind === "string";
  const lists = {
    "These unique keys ignored letter case, and will take both 'a' and 'A'":
      indexes((index, table) =>
        index.isUnique && !hasCaselessKey(table, index) &&
        index.parts.some((it) =>
          losesCase(table.columns.get(it.column.toLowerCase()))
        )
      ),
    "These enums and sets are texts now, which take any value and sort by their letters":
      columns((it) => it.losses.includes("labels")),
    "The default of these columns was a zero date, so they take NULL in its place":
      columns((it) => it.losses.includes("zero default")),
    "These indexes have only the start of a value, so they serve only queries with substr()":
      made.flatMap(({ plan, label }) =>
        lostNames(plan, "prefix").map((name) => `${label}.${name}`)
      ),
  };
  const notes = [
    tables.some((it) => it.columns.values().some(losesCase)) &&
    "=, LIKE and ORDER BY tell letter case and accents apart",
    made.length > 0 &&
    "the tables that the mirror has made check no UNSIGNED, and only the lengths that their types show",
    columns(({ planned }) => !!planned.next).length > 0 &&
    "an id of NULL or 0 draws no number",
    columns(({ source }) => source.hasUpdateTime).length > 0 &&
    "ON UPDATE also moves a time that a statement sets to its old value",
    columns(({ source }) =>
      source.type === "datetime" && source.default === "now"
    ).length > 0 &&
    "the current time is that of the session's time zone there",
  ].filter(Boolean);
  return [
    ...listings(lists),
    ...notes.length > 0 ? [`At the target, ${notes.join("; ")}`] : [],
  ];
}

/** One warning for each list that has names. */
export function listings(lists: Record<string, readonly string[]>): string[] {
  return Object.entries(lists).flatMap(([words, names]) =>
    names.length > 0 ? `${words}: ${listed(names)}` : []
  );
}
