/**
 * Parses the command line of a program with several commands: command, arguments, and flags in any
 * place. Unknown names are InvalidArgument with the nearest known one.
 */
import {
  type ConveyorError,
  invalidArgument,
  notAccepted,
} from "../../base/errors.ts";
import { nearest } from "../../base/nearest.ts";
import { type Flag, type Flags, hint, readFlags } from "./flags.ts";

/** The parts of a command that the parser and the help need. */
export interface Subcommand {
  /** Such as "apply" or "letters list". */
  readonly name: string;
  /** Placeholders of the arguments: "ID". "[ID]" is optional, and "[ID…]" takes any number. */
  readonly words?: readonly string[];
  /** One line for the help. */
  readonly help: string;
  readonly flags?: readonly Flag[];
  /** Lines for the help, without the name of the program. */
  readonly examples?: readonly string[];
  /** For a command that calls no router: the flags of every command that it has a use for. */
  readonly sharedFlags?: readonly string[];
}

/** A parsed command line. */
export type CommandLine<Command extends Subcommand> =
  /** Commands to print help for: one command, all commands with the same first word, or all. */
  | { readonly kind: "help"; readonly about: readonly Command[] }
  | { readonly kind: "version" }
  | {
    readonly kind: "run";
    readonly command: Command;
    readonly words: readonly (string | undefined)[];
    readonly flags: Flags;
  };

/** Parses `args`. Every command also accepts the flags in `globalFlags`. */
export function readCommandLine<Command extends Subcommand>(
  commands: readonly Command[],
  globalFlags: readonly Flag[],
  args: readonly string[],
): CommandLine<Command> {
  const byName = new Map(
    [...globalFlags, ...commands.flatMap(({ flags = [] }) => flags)]
      .map((flag) => [flag.name, flag]),
  );
  const known = [...byName.values()];
  const { words: said, flags } = readFlags(known, args);
  if (flags.isSet("version")) return { kind: "version" };
  if (flags.isSet("help") || said[0] === "help" || said.length === 0) {
    const words = said[0] === "help" ? said.slice(1) : said;
    return { kind: "help", about: aboutOf(commands, words) };
  }
  const found = commandOf(commands, said);
  if (found === undefined) throw unknownCommand(commands, said);
  const own = [...globalFlags, ...found.flags ?? []];
  checkFlags(found, own, known, flags);
  const words = wordsOf(commands, found, said);
  return { kind: "run", command: found, words, flags };
}

/** Refuses flags that are missing, of another command, or without a valid value. */
function checkFlags(
  command: Subcommand,
  own: readonly Flag[],
  known: readonly Flag[],
  flags: Flags,
): void {
  const missing = own.find(({ name, required }) =>
    required && flags.texts(name).length === 0
  );
  if (missing !== undefined) {
    throw notAccepted(
      command.name,
      `a flag is missing; usage: ${usageOf(command)}`,
    );
  }
  for (const { name } of known) {
    const values = flags.texts(name);
    if (values.length === 0 && !flags.isSet(name)) continue;
    const flag = own.find((flag) => flag.name === name);
    if (flag === undefined) {
      throw notAccepted(
        `--${name}`,
        `unknown flag of "${command.name}"; --help lists its flags`,
      );
    }
    if (flag.value === undefined) continue;
    for (const value of flag.repeated ? values : [flags.text(name)!]) {
      if (value === "") {
        throw notAccepted(`--${name}`, `it needs a ${flag.value}`);
      }
      if (flag.choices && !flag.choices.includes(value)) {
        const rule = `must be one of ${flag.choices.join(", ")}`;
        throw invalidArgument(`--${name}`, rule, value);
      }
    }
  }
}

/** The command whose name matches the most leading words of `said`. */
function commandOf<Command extends Subcommand>(
  commands: readonly Command[],
  said: readonly string[],
): Command | undefined {
  return [2, 1].map((count) => said.slice(0, count).join(" "))
    .flatMap((name) => commands.filter((command) => command.name === name))[0];
}

function aboutOf<Command extends Subcommand>(
  commands: readonly Command[],
  words: readonly string[],
): readonly Command[] {
  if (words.length === 0) return commands;
  const command = commandOf(commands, words);
  if (words.length > 1 && command) return [command];
  const ofNoun = commands.filter(({ name }) =>
    name === words[0] || name.startsWith(`${words[0]} `)
  );
  if (ofNoun.length === 0) throw unknownCommand(commands, words);
  return ofNoun;
}

/** The arguments after the command's name, one for each placeholder. */
function wordsOf(
  commands: readonly Subcommand[],
  command: Subcommand,
  said: readonly string[],
): readonly (string | undefined)[] {
  const { name, words = [] } = command;
  const given = said.slice(name.split(" ").length);
  const extra = given[words.length];
  if (extra !== undefined && !words.at(-1)?.endsWith("…]")) {
    const siblings = commands.flatMap((each) =>
      each.name.startsWith(`${name} `) ? [each.name.slice(name.length + 1)] : []
    );
    const near = nearest(extra, siblings);
    throw notAccepted(
      withoutLogin(extra),
      near === undefined
        ? `there are too many arguments; usage: ${usageOf(command)}`
        : `did you mean "${name} ${near}"?`,
    );
  }
  // An empty argument often comes from a shell variable that is not set. Guessing could select too
  // much.
  if (given.includes("")) throw notAccepted(name, "an argument is empty");
  const missing = words.find((word, at) =>
    !word.startsWith("[") && given[at] === undefined
  );
  if (missing !== undefined) {
    throw notAccepted(
      name,
      `an argument is missing; usage: ${usageOf(command)}`,
    );
  }
  return given;
}

/** How a command is called. */
export function usageOf({ name, words = [], flags = [] }: Subcommand): string {
  const required = flags.filter(({ required }) => required)
    .map(({ name, short, value }) =>
      `${short ? `-${short}` : `--${name}`} ${value}`
    );
  // The arguments of a command with a repeated flag are more values of that flag.
  const areValues = flags.some((flag) => flag.required && flag.repeated);
  const parts = areValues ? [required, words] : [words, required];
  return [name, ...parts.flat()].join(" ");
}

/** The rest of a URL can have a password. */
function withoutLogin(word: string): string {
  return word.replace(/(:\/\/|:(?=.*@)|password\s*=).*/is, "$1…");
}

function unknownCommand(
  commands: readonly Subcommand[],
  said: readonly string[],
): ConveyorError {
  const [noun = "", verb = ""] = said;
  const ofNoun = commands.filter(({ name }) => name.startsWith(`${noun} `))
    .map(({ name }) => name);
  if (ofNoun.length > 0 && verb === "") {
    return notAccepted(noun, `it needs one of ${ofNoun.join(", ")}`);
  }
  const names = commands.map(({ name }) => name);
  const near = ofNoun.length > 0
    ? nearest(`${noun} ${verb}`, ofNoun)
    : nearest(noun, new Set(names.map((name) => name.split(" ")[0]!)));
  return notAccepted(
    ofNoun.length > 0 ? `${noun} ${withoutLogin(verb)}` : withoutLogin(noun),
    `unknown command${hint(near)}`,
  );
}
