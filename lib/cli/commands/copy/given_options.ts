/** Reads the flags of `copy` and `peek` as the options of the function `copy`. */
import { parse } from "yaml";
import { notAccepted } from "../../../base/errors.ts";
import type { Flags } from "../../arguments/flags.ts";
import { isMapping } from "../../../../clients/forms/short_forms.ts";
import { copyConnectionsMax } from "../../../../clients/limits.ts";
import { integerFlag } from "../../integer_flag.ts";
import type { CopyOptions } from "./copy.ts";
import type { Options } from "./source_options.ts";
import { listIn } from "./table_names.ts";

export function optionsOf(flags: Flags): CopyOptions {
  const { text, texts, isSet } = flags, headers = texts("header").map(headerIn);
  const listOf = (name: string, split: (text: string) => string[]) =>
    texts(name).length > 0 ? texts(name).flatMap(split) : undefined;
  return {
    table: text("table"),
    tables: listOf("tables", listIn),
    query: text("query"),
    into: text("into"),
    key: listOf("key", (each) => each.split(/, */)),
    replace: isSet("replace"),
    append: isSet("append"),
    flatten: isSet("flatten"),
    connections: integerFlag(flags, "connections", 1, copyConnectionsMax),
    format: text("format"),
    encoding: text("encoding"),
    delimiter: text("delimiter"),
    skipLines: integerFlag(flags, "skip-lines", 0),
    columns: text("columns")?.split(","),
    recordsAt: text("records-at"),
    sheet: text("sheet"),
    types: typesOf(flags),
    headers: headers.length > 0 ? Object.fromEntries(headers) : undefined,
    read: givenOptions(flags, "read"),
    write: givenOptions(flags, "write"),
    replay: text("replay"),
    force: isSet("force"),
  };
}

function givenOptions(flags: Flags, flag: string): Options {
  return Object.assign(
    {},
    ...flags.texts(flag).map((text) => mappingIn(text, flag)),
  );
}

/** The error leaves out the line, which can have a token. */
function headerIn(line: string): string[] {
  const found = /^([\w.-]+): *([!-~][ -~]*)$/.exec(line.trim());
  if (found) return found.slice(1);
  throw notAccepted("--header", "it must be 'NAME: VALUE', in ASCII");
}

/** The flag also takes the whole line that a warning advises. */
export function typesOf(flags: Flags): CopyOptions["types"] {
  const texts = flags.texts("types").map((text) =>
    text.replace(/^types:\s*(?=\{)/, "")
  );
  if (texts.length <= 1 && /^\w*$/.test(texts[0] ?? "")) return texts[0];
  return Object.assign(
    {},
    ...texts.map((text) =>
      /^\w+$/.test(text) ? { "*": text } : mappingIn(text, "types")
    ),
  );
}

/** The error leaves out the text, which can have a password. */
function mappingIn(text: string, flag: string): Options {
  try {
    const isWhole = /^\s*\{|\n/.test(text);
    const value = parse(isWhole ? text : `{${text}}`, {
      stringKeys: true,
      logLevel: "error",
    });
    if (isMapping(value) && !Object.values(value).includes(null)) return value;
  } catch {
    // It gets the same error as any other text.
  }
  throw notAccepted(
    `--${flag}`,
    "it must be YAML such as 'NAME: VALUE, NAME: \"a, b\"', with a space after each colon",
  );
}
