/** Compiles the pattern of `multiline`. Only a source with that option loads this file and its library. */
import { quote } from "../../base/errors.ts";
import { compileRegex } from "../../core/topology/expressions/regex.ts";
import type { FileSourceOptions } from "./definition.ts";

/** Characters at the start of a line that the pattern of `multiline` sees. */
const eventPatternCharsMax = 1_024;

/** Returns a test whether a line begins an event. Throws if the pattern is invalid. */
export function eventStartTest(
  { first_line, next_line }: NonNullable<FileSourceOptions["multiline"]>,
): (line: string) => boolean {
  const pattern = first_line ?? next_line!, isFirst = first_line !== undefined;
  const result = compileRegex(pattern);
  if (result.kind === "refused") {
    throw new Error(
      `"multiline.${isFirst ? "first_line" : "next_line"}" must be an RE2 ` +
        `expression, found ${quote(pattern)}: ${result.reason}`,
    );
  }
  const { regex } = result;
  return (line) => regex.test(line.slice(0, eventPatternCharsMax)) === isFirst;
}
