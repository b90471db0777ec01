/**
 * The Parquet objects of one table have one schema. A placeholder of a time divides a table. Each value of
 * another placeholder names a table of its own, as in `lake/{{metadata.table}}/{{date}}/`.
 */
import { pathNaming } from "../shared/files/path_names.ts";
import {
  isRecordTemplate,
  type NameOf,
  namesFor,
} from "../shared/placeholders/record_names.ts";
import { isTimePlaceholder } from "../shared/placeholders/record_values.ts";
import { filledIn } from "../shared/placeholders/template.ts";

/** A table is named by its prefix, with this character for each time. No value of a placeholder has it. */
const anyTime = "\0";

/** The name of the only table of a prefix, or else the template of its tables. */
export function tableOf(prefix: string): string {
  return isRecordTemplate(prefix)
    ? filledIn(prefix, (name) => isTimePlaceholder(name) ? anyTime : undefined)
    : prefix;
}

/** Undefined if the prefix has one table. The writer of a table checks the whole prefix. */
export function tableNames(prefix: string): NameOf | undefined {
  const template = tableOf(prefix);
  const { compose } = pathNaming;
  return isRecordTemplate(template)
    ? namesFor(template, {
      noun: "prefix",
      compose,
      brokenRule: () => undefined,
    })
    : undefined;
}

/** The text that all keys of a table begin with, and the regular expression of its prefixes. */
export function keysOf(
  table: string,
): { readonly start: string; readonly pattern: string } {
  const texts = table.split(anyTime);
  const pattern = texts.map((text) => RegExp.escape(text)).join("[\\d-]+?");
  return { start: texts[0]!, pattern };
}
