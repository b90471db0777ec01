// Pure
/** Completes a command line from the tables of commands and flags. */
import type { Flag } from "./flags.ts";
import type { Subcommand } from "./subcommands.ts";

/** Words with their help, or "files" if the shell must list file names. */
export type Completion = readonly Candidate[] | "files";

type Candidate = readonly [word: string, help: string];

/** Completes the last of `typed`, which are the words after the program's name. */
export function complete(
  commands: readonly Subcommand[],
  globalFlags: readonly Flag[],
  typed: readonly string[],
): Completion {
  const begun = typed.at(-1) ?? "";
  const known = [
    ...globalFlags,
    ...commands.flatMap(({ flags = [] }) => flags),
  ];
  const words = typed.slice(0, -1).filter((word, at) =>
    !word.startsWith("-") && !flagWithValue(known, typed[at - 1])
  );
  if (words[0] === "help") words.shift();
  const [command] = [2, 1].flatMap((count) =>
    commands.filter(({ name }) => name === words.slice(0, count).join(" "))
  );
  const own = [...command?.flags ?? [], ...globalFlags];
  const matching = (found: Completion): Completion =>
    found === "files"
      ? found
      : found.filter(([word]) => word.startsWith(begun));

  const flag = flagWithValue(own, typed.at(-2));
  if (flag) return matching(valuesOf(flag.choices?.join("|") ?? flag.value!));
  if (begun.startsWith("-") || commands.length === 0) {
    return matching(own.map(({ name, help }) => [`--${name}`, help]));
  }
  const next = nextWords(commands, words);
  if (next.length > 0 || !command) return matching(next);
  const at = words.length - command.name.split(" ").length;
  return matching(valuesOf(command.words?.[at] ?? ""));
}

function flagWithValue(
  flags: readonly Flag[],
  word: string | undefined,
): Flag | undefined {
  return flags.find(({ name, short, value }) =>
    value !== undefined && (word === `--${name}` || word === `-${short}`)
  );
}

/** The values that a placeholder names: "FILE", or "json|yaml". N and TIME are not values. */
function valuesOf(placeholder: string): Completion {
  if (placeholder.includes("FILE")) return "files";
  if (!placeholder.includes("|")) return [];
  return placeholder.split("|").filter((word) => !/^(.|TIME)$/.test(word)).map((
    word,
  ) => [word, ""]);
}

/** The words that follow `words` in the names of commands. */
function nextWords(
  commands: readonly Subcommand[],
  words: readonly string[],
): Candidate[] {
  const found = new Map<string, string>();
  for (const { name, help } of commands) {
    const parts = name.split(" ");
    const [next, more] = parts.slice(words.length);
    if (next === undefined || words.some((word, at) => word !== parts[at])) {
      continue;
    }
    found.set(next, more === undefined ? help : found.get(next) ?? "");
  }
  return [...found];
}
