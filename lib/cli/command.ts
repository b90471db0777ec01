/** The types of a `ctl` command and its invocation. */
import type { Flags } from "./arguments/flags.ts";
import type { Subcommand } from "./arguments/subcommands.ts";
import { load, type Part, type PartName } from "./load.ts";
import type { Findings } from "./output.ts";
import type { Session } from "./session.ts";
import type { Terminal } from "./terminal.ts";

/** One invocation of a command. */
export interface Call {
  /** The arguments. Optional ones may be undefined. */
  readonly words: readonly (string | undefined)[];
  readonly flags: Flags;
  readonly session: Session;
  /** Reads a file, or standard input for "-". */
  readonly read: (path: string) => Promise<string>;
  /** Prints data as it is. Returns false if the reader has closed the stream. */
  readonly print: Terminal["print"];
  /** True if standard error is a terminal. */
  readonly isWatched?: boolean | undefined;
  /** Prints a line to standard output. */
  readonly say: (line: string) => void;
  /** Prints a line to standard error. */
  readonly note: (line: string) => void;
  /** Prints a result in the format that the operator chose. */
  readonly show: (found: Findings) => void;
  /** Reports an error and sets the exit code. The command continues. */
  readonly fail: (error: unknown) => void;
}

/** A command of `ctl`. */
export interface Command extends Subcommand {
  /** Output format if none is chosen. @default "table" */
  readonly output?: "yaml";
  /** Under Node.js, the whole command line is passed to Deno. */
  readonly needsDeno?: true;
  /** Loads a further paragraph for the help of this command. */
  readonly details?: () => Promise<string>;
  readonly run: (call: Call) => Promise<void>;
}

/** Runs the function `name` of a module that is loaded only for this call. */
export function late<Name extends PartName>(
  part: Name,
  name: RunsOf<Part<Name>>,
): Command["run"] {
  return async (call) => void await ((await load(part))[name] as Run)(call);
}

type Run = (call: Call) => unknown;
type RunsOf<Module> = {
  [Name in keyof Module]: Module[Name] extends Run ? Name : never;
}[keyof Module];
