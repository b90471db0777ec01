/** Puts the messages of a run into the words of `copy`, whose user has flags and no file. */
import { formatFlags } from "../commands/shared_flags.ts";
import { shellWord } from "../once/next_steps.ts";

/** The names of the options that the source and the sink have. */
export interface OptionNames {
  readonly read: readonly string[];
  readonly write: readonly string[];
}

/** The addresses and the flags have set these, or the words are too common. */
const unadvised =
  /^(path|url|folder|bucket|prefix|key|table|tables|query|snapshot|create|replace|require_empty|version|start|every)$/;

/** A mapping ends at the last brace before another value of an option. */
const yamlValue = /\{(?:(?! or \w+: ).)*\}|\[[^\]]*\]|"[^"]*"|[\w-]+/.source;

export function inFlags(message: string, names: OptionNames): string {
  const flags = names.write.includes("on_conflict")
    ? "--replace, --append or --key COLUMN"
    : "--replace or --append";
  const text = message
    .replace(/Remove "require_empty".*/, `Add ${flags}`)
    .replace(/^Cannot accept pipeline "copy":/, "Cannot copy:")
    .replace(
      /stages\[(\d)\](\.connector(\.\w+\.?)?)? ?/g,
      (_, at) => at === "0" ? "FROM: " : "TO: ",
    )
    .replace(/^Stage "(read|write)" cannot work: /, "Cannot $1: ")
    .replace(/ (pipeline=copy|stage=(copy\/)?(read|write))\b/g, "")
    .replace(/(\$\{env:\w+\}) on the router/, "$1");
  const stage = /stage[= ]"?(?:copy\/)?(read|write)\b/i.exec(message)?.[1];
  const advice = (["read", "write"] as const)
    .filter((side) => side === (stage ?? side))
    .flatMap((side) =>
      names[side].flatMap((name) => flagsFor(side, name, text))
    );
  return advice.length === 0
    ? text
    : `${text}\n  As a flag: ${advice.join(" or ")}`;
}

function flagsFor(side: string, name: string, text: string): string[] {
  if (unadvised.test(name)) return [];
  const values = text.matchAll(
    new RegExp(`(?<![\\w-])${name}: (${yamlValue})`, "g"),
  )
    .map(([, value]) => value!).toArray();
  if (values.length === 0 && text.includes(`"${name}"`)) values.push("…");
  const flag = name.replace("_", "-");
  const hasFlag = side === "read" && name !== "format" &&
    (name === "types" || formatFlags.some((each) => each.name === flag));
  return values.map((value) =>
    hasFlag
      ? `--${flag} ${shellWord(value.replace(/^["[](.*)["\]]$/, "$1"))}`
      : `--${side} ${shellWord(`${name}: ${value}`)}`
  );
}
