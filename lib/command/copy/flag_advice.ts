/** Puts the messages of `copy` and `peek` into the words of a user who has flags, and no file. */
import { asConveyorError, ConveyorError } from "../../base/errors.ts";
import { OutputClosed } from "../../base/exit_codes.ts";
import { specOf } from "../../builtin/connectors.ts";
import type { Call } from "../command.ts";
import { addressFlags } from "../commands/shared_flags.ts";
import { shellWord } from "../once/next_steps.ts";

/** The connector of each stage. */
export type Sides = { readonly read: string; readonly write?: string };

/** The addresses and the flags set these, or the words are too common. */
const unadvised =
  /^(path|url|folder|bucket|prefix|key|tables?|query|snapshot|create|replace|require_empty|version|start|every)$/;
/** A name in quotes, or one with its value. A mapping ends at the last brace before an alternative. */
const mention =
  /"(\w+)"|(?<![\w-])(\w+): (\{(?:(?! or \w+: ).)*\}|\[[^\]]*\]|"[^"]*"|[\w-]+\b(?!: ))/g;

const rewordings: readonly (readonly [RegExp, string])[] = [
  [/^Cannot accept pipeline "copy":/, "Cannot copy:"],
  [/stages\[0\](\.connector(\.\w+\.?)?)? ?/g, "FROM: "],
  [/stages\[\d\](\.connector(\.\w+\.?)?)? ?/g, "TO: "],
  [/^Stage "\w+" cannot work: (?=Cannot)/, ""],
  [/^Stage "(read|write)" cannot work: /, "Cannot $1: "],
  [/Stage "write": (?=table|file|folder|object)/, "The "],
  [/ (pipeline=copy|stage=(copy\/)?(read|write))\b/g, ""],
  [/(\$\{env:\w+\}) on the router/, "$1"],
  [/(\\"|`)?\{\{metadata\.(schema|table)\}\}\1/g, "*"],
  [/"dead_letter.max_records"/, "$& in the pipeline of --print"],
  [/the pipeline, and run it again/, "the flags, and copy again"],
  [/run the pipeline again/, "copy again"],
];

export function withFlagAdvice(call: Call, sides: Sides): Call {
  return {
    ...call,
    note: (text) => call.note(inFlags(text, sides)),
    fail: (error) => {
      if (error instanceof OutputClosed) return call.fail(error);
      const { code, message } = asConveyorError(error);
      // In place of `--replace`, it would add the rows to the old ones.
      const text = call.flags.isSet("replace") ? message : message.replace(
        /the pipeline, and run it again/,
        "$&. With --append, the other rows are added anyway",
      );
      call.fail(new ConveyorError(code, inFlags(text, sides)));
    },
  };
}

export function inFlags(message: string, { read, write }: Sides): string {
  const has =
    (name: string | undefined, role: "source" | "sink") => (option: string) =>
      !!name &&
      Object.hasOwn(specOf({ name, role })!.options.type.fields, option);
  const sides = { read: has(read, "source"), write: has(write, "sink") };
  const flags = sides.write("on_conflict")
    ? "--replace, --append or --key COLUMN"
    : "--replace or --append";
  const text = rewordings.reduce(
    (text, [old, wanted]) => text.replace(old, wanted),
    message.replace(/Remove "require_empty".*/, `Add ${flags}`),
  );
  const stage = /(?:stage[= ]|at )"?(?:copy\/)?(read|write)\b/i.exec(message)
    ?.[1];
  const advice = new Set<string>();
  for (
    const [all, quoted, plain, value = "…"] of text.matchAll(mention)
  ) {
    const name = quoted ?? plain!;
    // "NAME: VALUE needs" and "because NAME: VALUE" describe an option that is set.
    const isSet = text.includes(`${all} needs`) ||
      text.includes(`because ${all}`);
    if (unadvised.test(name) || isSet) continue;
    for (const [side, hasOption] of Object.entries(sides)) {
      if (side === (stage ?? side) && hasOption(name)) {
        advice.add(
          flagFor(side, name, value),
        );
      }
    }
  }
  return advice.size > 0
    ? `${text}\n  As a flag: ${[...advice].join(" or ")}`
    : text;
}

function flagFor(side: string, option: string, value: string): string {
  const flag = option.replace("_", "-");
  // `--format` can be for the target.
  return side === "read" && flag !== "format" &&
      addressFlags.some(({ name }) => name === flag)
    ? `--${flag} ${shellWord(value.replace(/^["[](.*)["\]]$/, "$1"))}`
    : `--${side} ${shellWord(`${option}: ${value}`)}`;
}
