// Pure: no I/O, no clock, no randomness.
/** Finds the reason of a dead letter: its error message without the values of the record. */
import { letterReasonCharsMax } from "../limits.ts";

/** A name after one of these words is part of the reason. Other quotes, brackets and numbers are values. */
const parts =
  /(\b(?:column|constraint|field|index|relation|service|stage|table) "[^"]*")|"(?:[^"\\]|\\.)*"?|\B'[^']*'\B|\([^)]*\)?|[[{].*|\b[\w.:-]*\d(?:[\w.:-]*\w)?/g;

export function reasonOf(message: string): string {
  const [line] = message.slice(0, letterReasonCharsMax).split("\n", 1);
  return line!.replace(parts, (_, name) => name ?? "…").trim().toWellFormed() ||
    "(no message)";
}
