/** The options that all mirrors share, and the template that names the target of each table. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { BatchPolicy } from "../../../../proto/messages/router.ts";
import type { TableName } from "../contract/contract.ts";
import { filledIn } from "../placeholders/template.ts";
import {
  type Field,
  flag,
  optional,
  type ValuesOf,
} from "../contract/option.ts";
import { mirrorBatchBytes, mirrorBatchRecords } from "./limits.ts";
import { shellWord } from "../../../base/option_words.ts";

export const mirrorFields: Record<"mirror" | "replace_rows", Field<boolean>> = {
  mirror: optional(
    flag,
    "Keeps a copy of all tables of a source with `existing_rows: true`.",
    { default: false },
  ),
  replace_rows: optional(
    flag,
    "Lets a mirror take over a table that has rows. It removes the rows that the source lacks.",
    { default: false },
  ),
};

export type MirrorOptions = ValuesOf<typeof mirrorFields>;

/** `what` names the types of the source that the option turns into text. */
export function keepTextField(what: string): Field<boolean> {
  return optional(
    flag,
    `Lets a mirror create columns of text for ${what}.`,
    { default: false },
  );
}

export const mirrorBatch: MessageInit<BatchPolicy> = {
  maxRecords: mirrorBatchRecords,
  maxBytes: mirrorBatchBytes,
};

export function isMirror(options: unknown): boolean {
  return (options as Partial<MirrorOptions> | undefined)?.mirror === true;
}

/** What to do at a gap on the way to a mirror. */
export function recopyWayOut(pipelineId: string): string {
  return `To copy the tables again, run: conveyor recopy ${
    shellWord(pipelineId)
  }`;
}

/**
 * Describes options that do not fit together. `name` is the option that holds the template, and `plain`
 * has the options that only an ordinary sink uses, each with whether it is set.
 */
export function mirrorConflict(
  { mirror, replace_rows, keep_text }: MirrorOptions & {
    readonly keep_text?: boolean;
  },
  [name, template]: readonly [string, string],
  plain: Readonly<Record<string, unknown>>,
): string | undefined {
  if (!mirror) {
    const set = replace_rows ? "replace_rows" : keep_text && "keep_text";
    return set ? `has "${set}", which needs mirror: true` : undefined;
  }
  const unused = Object.keys(plain).find((each) => plain[each]);
  if (unused) return `has "${unused}", which a mirror does not use: remove it`;
  const rest = targetName(template, { schema: "", name: "" });
  return /(?<!\$)\{(?![^{}]*:)/.test(rest)
    ? `has the "${name}" ${
      JSON.stringify(template)
    }, but the only placeholders are {{schema}} and {{table}}`
    : undefined;
}

/** Fills in the template. Names are text, whatever characters they have. */
export function targetName(
  template: string,
  { schema, name }: TableName,
): string {
  return filledIn(
    template,
    (part) => part === "schema" ? schema : part === "table" ? name : undefined,
  );
}
