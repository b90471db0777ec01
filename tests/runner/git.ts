import { execFileSync } from "node:child_process";

/** The output of Git in the working directory. Throws if Git fails. */
export function git(...args: string[]): string {
  return execFileSync("git", args, { encoding: "utf8" }).trim();
}
