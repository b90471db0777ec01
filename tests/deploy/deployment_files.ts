/** The files of `docs/deploy/`, by their names. */
import { basename } from "node:path";
import { filesAt, readSource } from "../../lib/pack/package_files.ts";

export const files = new Map(
  filesAt("docs/deploy").map((path) => [basename(path), readSource(path)]),
);

export function file(name: string): string {
  return files.get(name)!;
}

/** The first groups of all matches. */
export function all(pattern: RegExp, text: string): string[] {
  return Array.from(text.matchAll(pattern), ([, found]) => found!);
}
