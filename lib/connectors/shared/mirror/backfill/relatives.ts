// Pure: no I/O, no clock, no randomness.
/**
 * Rows can belong to several tables without a statement that copies them: a partition is attached or detached,
 * or a table inherits. A table waits if it would send a column that is excluded in such a relative.
 */
import { quote } from "../../../../base/errors.ts";
import type { TableName } from "../../contract/contract.ts";
import { matcherOf } from "../../placeholders/table_patterns.ts";
import {
  excluderOf,
  type ExclusionOptions,
  type Exclusions,
} from "./exclusions.ts";

export interface Relative extends TableName {
  readonly id: number;
}

/** Returns why the table waits. `relatives` are its partitions and the tables that it inherits from. */
export type RelativeCheck = (
  table: Relative,
  columns: readonly { readonly name: string }[],
  relatives: readonly Relative[],
) => string | undefined;

export function relativeCheckOf(
  exclusions: Exclusions,
  options: ExclusionOptions,
): RelativeCheck {
  const isExcluded = excluderOf(exclusions, options);
  const isIncluded = matcherOf(options.include_columns, options.letters);
  const held = Object.values(exclusions).flatMap((it) => it.held)
    .map((it) => ({ ...it, ids: new Set([it.id, ...it.parts ?? []]) }));
  return (table, columns, relatives) => {
    const names = columns.map(({ name }) => name);
    const isOpen = (name: string): boolean =>
      !isExcluded(table, { name }) &&
      !isIncluded(table.schema, table.name, name);
    const open = names.filter(isOpen), family = [table, ...relatives];
    for (const relative of relatives) {
      const name = open.find((name) => isExcluded(relative, { name }));
      if (name) return suspicionOf([name], relative.name, name);
    }
    for (const { id, ids, name, column, siblings } of held) {
      if (id === table.id || !family.some((it) => ids.has(it.id))) continue;
      // The column may have been renamed since.
      const suspects = names.includes(column.name)
        ? [column.name]
        : names.filter((it) => !siblings.includes(it));
      if (suspects.length > 0 && [column.name, ...suspects].every(isOpen)) {
        return suspicionOf(suspects, name, column.name);
      }
    }
    return undefined;
  };
}

function suspicionOf(
  suspects: string[],
  table: string,
  column: string,
): string {
  return `it shares rows with table ${quote(table)}, whose column ${
    quote(column)
  } is excluded. Name its own column ${
    suspects.map(quote).join(" or ")
  } in "exclude_columns", or in "include_columns" to send it`;
}
