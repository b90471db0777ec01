/** The options that the flags of `copy` and `peek` give to a connector. */
import { parse } from "yaml";
import { notAccepted } from "../../base/errors.ts";
import type { Flags } from "../../cli/flags.ts";
import type { Address } from "../../connector/address.ts";
import { isMapping } from "../../../clients/forms/short_forms.ts";
import { formatFlags } from "../commands/shared_flags.ts";
import { integerFlag } from "../integer_flag.ts";
import { listIn, mayBeSet } from "./table_names.ts";

export type Options = Readonly<Record<string, unknown>>;

/** The files of an address get `auto` as their format and their types. The source of a pipeline, which has no address, keeps its own. */
export function readingOptions(flags: Flags, from?: Address): Options {
  const named = formatFlags.flatMap(({ name }) => {
    const text = flags.text(name);
    const value = name === "skip-lines"
      ? integerFlag(flags, name, 0)
      : name === "columns"
      ? text?.split(",")
      : text;
    return value === undefined ? [] : [[name.replace("-", "_"), value]];
  });
  const types = typesOf(flags), headers = flags.texts("header").map(headerIn);
  return {
    ...from?.hasFiles && { format: "auto", types: "auto" },
    ...from?.hasLooseTypes && { types: "auto" },
    ...Object.fromEntries(named),
    ...types !== undefined && { types },
    ...headers.length > 0 && { headers: Object.fromEntries(headers) },
    ...givenOptions(flags, "read"),
  };
}

/** The tables of a set of files. `--table` names one only with `choosesTable`, because for a database as TO it names the target. */
export function setOptions(
  from: Address,
  flags: Flags,
  choosesTable: boolean,
): Options {
  const table = choosesTable && flags.text("table");
  const tables = table ? [table] : flags.texts("tables").flatMap(listIn);
  return mayBeSet(from) && tables.length > 0 ? { tables } : {};
}

export function givenOptions(flags: Flags, flag: string): Options {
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
function typesOf(flags: Flags): unknown {
  const texts = flags.texts("types").map((text) =>
    text.replace(/^types:\s*(?=\{)/, "")
  );
  if (texts.length <= 1 && /^\w*$/.test(texts[0] ?? "")) return texts[0];
  return Object.assign(
    { "*": "auto" },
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
