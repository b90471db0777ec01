import { permittedVariable } from "../base/permissions.ts";
import { print } from "../base/platform.ts";

/** The output and the environment variables of a command. */
export interface Terminal {
  readonly print: typeof print;
  readonly variable: (name: string) => string | undefined;
}

export const processTerminal: Terminal = { print, variable: permittedVariable };
