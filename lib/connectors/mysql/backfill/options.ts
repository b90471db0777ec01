/** The options of a source that also copies rows. */
import { hasParts } from "../../shared/placeholders/table_patterns.ts";
import {
  type Field,
  flag,
  list,
  optional,
  text,
  type ValuesOf,
} from "../../shared/contract/option.ts";

const columnPatterns = list(
  text(
    'must name a table and a column, such as "users.password" or "*.*.secret"',
    (name) => hasParts(name, 2, 3, "any"),
  ),
);

export const copyFields: {
  readonly existing_rows: Field<boolean>;
  readonly exclude_columns: Field<readonly string[] | undefined>;
  readonly include_columns: Field<readonly string[] | undefined>;
} = {
  existing_rows: optional(
    flag,
    "Also copies the rows that the tables have, for a [mirror](#as-the-source-of-a-mirror).",
    { default: false },
  ),
  exclude_columns: optional(
    columnPatterns,
    "Columns that no record has, as `table.column` or `database.table.column`. It needs `existing_rows`.",
  ),
  include_columns: optional(
    columnPatterns,
    "New columns that are sent although they [look like excluded ones](../mirror.md#excluded-columns). It needs `existing_rows`.",
  ),
};

export function copyConflict(
  options: ValuesOf<typeof copyFields> & {
    readonly cascades?: string | undefined;
  },
): string | undefined {
  const set =
    (["exclude_columns", "include_columns"] as const).find((name) =>
      options[name]
    ) ?? (options.cascades === "copy" && "cascades: copy");
  return set && !options.existing_rows
    ? `has "${set}", which needs existing_rows: true`
    : undefined;
}
