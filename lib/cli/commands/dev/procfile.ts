// Pure
/** Reads a Procfile: each line has the name of a program, a colon, and a command for the shell. */
import { invalidArgument } from "../../../base/errors.ts";

const programLine = /^([\w.-]+):\s*(\S.*)$/;

/** The command of each program, by its name. `path` is for errors. */
export function programsIn(path: string, text: string): Map<string, string> {
  const programs = new Map<string, string>();
  for (const [at, written] of text.split("\n").entries()) {
    const line = written.trim();
    if (line === "" || line.startsWith("#")) continue;
    const place = `${path}:${at + 1}`;
    const [, name, command] = programLine.exec(line) ?? [];
    if (name === undefined || command === undefined) {
      throw invalidArgument(place, 'must be "NAME: COMMAND"', line);
    }
    if (programs.has(name)) {
      throw invalidArgument(place, "must have a name of its own", name);
    }
    programs.set(name, command);
  }
  return programs;
}
