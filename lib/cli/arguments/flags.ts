/**
 * Reads the flags of a command line, which may stand anywhere among its words. An unknown flag is InvalidArgument with
 * the nearest known one.
 */
import { parseArgs } from "@std/cli";
import { type ConveyorError, notAccepted } from "../../base/errors.ts";
import { nearest } from "../../base/nearest.ts";

/** A flag of the command line. */
export interface Flag {
  /** Without dashes: "dry-run". */
  readonly name: string;
  /** One letter, without a dash. */
  readonly short?: string;
  /** Placeholder of the value in the help. A flag without one is a switch. */
  readonly value?: string;
  /** True if it may be repeated. */
  readonly repeated?: boolean;
  /** True if the command needs it. */
  readonly required?: boolean;
  /** The only values that it accepts. */
  readonly choices?: readonly string[];
  /** Environment variable with the same meaning, for flags of all commands. */
  readonly variable?: string;
  /** The connection options that the flag sets. Errors of the clients use these names. */
  readonly options?: readonly string[];
  /** One line for the help. */
  readonly help: string;
}

/** The flags of every program. */
export const commonFlags: readonly Flag[] = [
  { name: "help", short: "h", help: "show this help" },
  { name: "version", help: "show the version" },
];

/** Values of flags, as typed. */
export interface Flags {
  /** InvalidArgument if the flag is given more than once. */
  readonly text: (name: string) => string | undefined;
  readonly texts: (name: string) => readonly string[];
  readonly isSet: (name: string) => boolean;
}

/** Separates the flags in `args` from the other words. */
export function readFlags(
  known: readonly Flag[],
  args: readonly string[],
): { readonly words: readonly string[]; readonly flags: Flags } {
  const namesOf = (flags: readonly Flag[]): string[] =>
    flags.map(({ name }) => name);
  const withValue = known.filter(({ value }) => value !== undefined);
  const taking = namesOf(withValue);
  const switches = namesOf(known.filter(({ value }) => value === undefined));
  const end = args.indexOf("--");
  for (const arg of end < 0 ? args : args.slice(0, end)) {
    const [, name = ""] = /^--([^=]+)=/.exec(arg) ?? [];
    if (switches.includes(name)) {
      throw notAccepted(`--${name}`, "it takes no value");
    }
  }
  const parsed = parseArgs(joinValues(withValue, args), {
    string: [...taking, "_"],
    boolean: switches,
    collect: taking,
    alias: Object.fromEntries(
      known.flatMap(({ short, name }) => short ? [[short, name]] : []),
    ),
    unknown: (arg) => {
      if (/^-./.test(arg)) throw unknownFlag(arg, namesOf(known));
    },
  }) as { readonly _: readonly unknown[]; readonly [name: string]: unknown };
  const texts = (name: string): readonly string[] =>
    taking.includes(name) ? (parsed[name] ?? []) as readonly string[] : [];
  return {
    words: parsed._.map(String),
    flags: {
      texts,
      text: (name) => {
        const [text, another] = texts(name);
        if (another === undefined) return text;
        throw notAccepted(`--${name}`, "it is given more than once");
      },
      isSet: (name) => parsed[name] === true,
    },
  };
}

/**
 * Joins flags to their values: `--file -` becomes `--file=-`. Without this, `parseArgs` refuses
 * empty values, and values that begin with a hyphen.
 */
function joinValues(
  taking: readonly Flag[],
  args: readonly string[],
): string[] {
  const joined: string[] = [];
  for (let at = 0; at < args.length; at++) {
    const arg = args[at]!;
    if (arg === "--") return [...joined, ...args.slice(at)];
    const flag = taking.find(({ name, short }) =>
      arg === `--${name}` || short !== undefined && arg === `-${short}`
    );
    const next = args[at + 1];
    // A hyphen and a digit are a negative number, and not a flag.
    if (flag !== undefined && next !== undefined && !/^-[^\d]/.test(next)) {
      joined.push(`--${flag.name}=${next}`);
      at++;
    } else {
      // `parseArgs` would read `--no-file=a` as `--file=a`, and not as an unknown flag.
      joined.push(arg.replace(/^(--no-[^=]*)=.*$/s, "$1"));
    }
  }
  return joined;
}

function unknownFlag(arg: string, known: readonly string[]): ConveyorError {
  const [, dashed = arg, name = ""] = /^(--?(?:no-)?([^=]*))/.exec(arg) ?? [];
  const near = nearest(name, known);
  return notAccepted(dashed, `unknown flag${hint(near && `--${near}`)}`);
}

/** The end of an error about an unknown name. */
export function hint(near: string | undefined): string {
  return near === undefined
    ? "; --help lists all"
    : `; did you mean "${near}"?`;
}
