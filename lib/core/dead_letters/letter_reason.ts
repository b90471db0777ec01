// Pure: no I/O, no clock, no randomness.
/**
 * Finds the reason of a dead letter: its error message without the values of the record. One button discards all dead
 * letters of a reason, so two groups for one cause do less harm than one group for two.
 */
import { failedCall } from "../../base/released_texts.ts";

/** The start of an error message that decides the group of its dead letter. */
const letterReasonCharsMax = 200;

const name =
  /\b(?:column|constraint|field|index|relation|service|stage|table) "[^"]*"/
    .source;
const httpStatus =
  /\b(?:HTTP|[Ss]tatus|[Cc]ode|answered|answered with)\W{1,3}[1-5]\d\d\b/
    .source;
const quoted = /"(?:[^"\\]|\\.)*"?/.source;
const enclosed = /\B'[^']*'\B|\([^)]*\)?|[[{].*/.source;
const number = /\b[\w.:-]*\d(?:[\w.:-]*\w)?/.source;

/** Each pattern finds values. Its group finds what only looks like one. */
const values = new RegExp(
  `(${name}|${httpStatus})|${quoted}|${enclosed}|${number}`,
  "g",
);
const numbers = new RegExp(`(${httpStatus})|${number}`, "g");
/** The fields in which an answer in JSON says what has failed. */
const errorFields = new RegExp(
  `"(?:error|code|message|reason|title|detail)":\\s*(${quoted})`,
  "g",
);

export function reasonOf(message: string): string {
  const head = message.slice(0, letterReasonCharsMax);
  const own = (failedCall.exec(head)?.[3] ?? head).replace(/\s+/g, " ").trim();
  const line = without(values, head.split("\n", 1)[0]!).trim();
  // Here the brackets or the quotes hold the error itself.
  const isEnclosed = /^[[{]/.test(own) || !/\p{L}/u.test(line);
  const errors = head.matchAll(errorFields).map(([, text]) =>
    without(numbers, text!)
  );
  const reason = isEnclosed
    ? without(numbers, own)
    : [line, ...errors].join(" ");
  return reason.toWellFormed() || "(no message)";
}

function without(pattern: RegExp, text: string): string {
  return text.replace(pattern, (_, kept) => kept ?? "…");
}
