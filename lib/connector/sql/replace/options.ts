/** The option `replace` of the sinks that write an SQL table. */
import type { MirrorOptions } from "../../../mirror/options.ts";
import type { Facts } from "../../facts.ts";
import { hasPlaceholder } from "../../names/template.ts";
import { type Field, flag, optional } from "../../option.ts";
import type { TableOptions } from "../options.ts";

export interface ReplaceOptions extends TableOptions {
  readonly replace: boolean;
}

export const replaceField: Field<boolean> = optional(
  flag,
  "[Replaces the rows](../once.md#replace-a-table) of the table at the end of a run of `once`.",
  { default: false, since: 4 },
);

/** Describes options that do not fit together. */
export function replaceConflict(
  { replace, mirror, table }: ReplaceOptions & MirrorOptions,
): string | undefined {
  if (!replace) return undefined;
  if (mirror) return 'has "replace", which a mirror does not use: remove it';
  return hasPlaceholder(table)
    ? 'has "replace", which needs a "table" without placeholders, because a table that no record names would keep its old rows'
    : undefined;
}

/** `database` is the same for sinks that can share a transaction. */
export function replaceFacts(
  { table: name, replace: isReplaced }: ReplaceOptions,
  database: string,
): Facts {
  return { table: { database, name, isReplaced } };
}
