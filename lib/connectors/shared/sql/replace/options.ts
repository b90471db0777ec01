/** The options `replace` and `require_empty` of the sinks that write an SQL table. */
import type { MirrorOptions } from "../../mirror/options.ts";
import type { Facts } from "../../contract/facts.ts";
import { type Field, flag, optional } from "../../contract/option.ts";
import type { TableOptions } from "../options.ts";

export interface ReplaceOptions extends TableOptions {
  readonly replace: boolean;
  readonly require_empty: boolean | undefined;
}

export const replaceField: Field<boolean> = optional(
  flag,
  "[Replaces the rows](../../tasks/once.md#replace-a-table) of the table at the end of a run of `once`.",
  { default: false },
);

export const requireEmptyField: Field<boolean | undefined> = optional(
  flag,
  "Under `once`: refuses a [target with data](../once.md#targets-that-have-data), and writes all records or none. `false` adds to any target, also at a router.",
  { unset: "refuses a run that would repeat or lack rows" },
);

/** The option that makes the sink write to a draft, if one does. */
export function draftOption(
  { replace, require_empty }: Pick<ReplaceOptions, "replace" | "require_empty">,
): string | undefined {
  return replace ? "replace" : require_empty ? "require_empty" : undefined;
}

/** Describes options that do not fit together. */
export function replaceConflict(
  options: ReplaceOptions & MirrorOptions,
): string | undefined {
  const { replace, require_empty, mirror } = options;
  if (!replace && !require_empty) return undefined;
  const has = `has "${draftOption(options)}"`;
  if (replace && require_empty) return `${has} and "require_empty": remove one`;
  return mirror ? `${has}, which a mirror does not use: remove it` : undefined;
}

/** `database` is the same for sinks that can share a transaction. */
export function replaceFacts(
  { table: name, replace, require_empty, on_conflict }: ReplaceOptions,
  database: string,
): Facts {
  const isNew = require_empty === true;
  return {
    table: { database, name, isReplaced: replace || isNew, isNew },
    appends: on_conflict === "error",
    mayHaveData: require_empty === false,
  };
}
