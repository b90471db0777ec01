import { permittedVariable } from "../base/permissions.ts";
import { isTerminal, print } from "../base/platform.ts";

/** The output and the environment variables of a command. */
export interface Terminal {
  readonly print: typeof print;
  readonly variable: (name: string) => string | undefined;
  /** True if standard error is a terminal. */
  readonly isWatched?: boolean;
}

export const processTerminal: Terminal = {
  print,
  variable: permittedVariable,
  isWatched: isTerminal("stderr"),
};
