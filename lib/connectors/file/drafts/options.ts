/** The options with which a sink of files writes hidden drafts, and publishes them at the end of a run. */
import type { Facts } from "../../shared/contract/facts.ts";
import { flag, optional, type ValuesOf } from "../../shared/contract/option.ts";
import {
  draftOption,
  requireEmptyField,
} from "../../shared/sql/replace/options.ts";

export const draftFields = {
  replace: optional(
    flag,
    "[Replaces the files](../once.md#replace-files) at the end of a run of `once`.",
    { default: false },
  ),
  require_empty: requireEmptyField,
};

type DraftOptions = ValuesOf<typeof draftFields>;

/** Ends the name of each draft. DuckDB's `**` also enters hidden folders. */
export const draftEnding = ".conveyor-draft";

export function publishedName(name: string): string {
  return name.endsWith(draftEnding) ? name.slice(0, -draftEnding.length) : name;
}

export function draftConflict(
  options: DraftOptions & { readonly merge: unknown },
): string | undefined {
  if (options.replace && options.require_empty) {
    return 'has "replace" and "require_empty": remove one';
  }
  return options.merge && draftOption(options)
    ? `has "${draftOption(options)}", which merges no files: remove "merge"`
    : undefined;
}

/** Each target has its own swap, so it counts as a database. */
export function draftFacts(
  options: DraftOptions,
  kind: string,
  name: string,
): Facts {
  const isReplaced = draftOption(options) !== undefined;
  const isNew = options.require_empty === true;
  return {
    table: { database: `${kind} ${name}`, name, kind, isReplaced, isNew },
    appends: true,
    mayHaveData: options.require_empty === false,
    ...isReplaced && { worksBetweenWrites: true },
  };
}
