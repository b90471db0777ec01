// Pure: no I/O, no clock, no randomness.
/** Keeps the values of secrets out of errors and log lines. */
import { quote } from "./errors.ts";

/** Returns a function that replaces secrets in a message by their references. */
export function secretHider(
  secrets: Iterable<readonly [reference: string, value: string]>,
): (message: string) => string {
  const references = new Map(
    [...secrets].flatMap(([text, value]) =>
      // The pipeline file shows a default, so a default is no secret.
      text.endsWith(`:-${value}}`)
        ? []
        : spellingsOf(value).map((each) => [each, text])
    ),
  );
  references.delete("");
  if (references.size === 0) return (message) => message;
  const any = new RegExp(
    [...references.keys()].sort((a, b) => b.length - a.length)
      .map((each) => each.replace(/[$()*+.?[\\\]^{|}]/g, "\\$&")).join("|"),
    "g",
  );
  return (message) => message.replace(any, (found) => references.get(found)!);
}

/** Messages can have a secret in a URL, in quotes and cut short, or only its password. */
function spellingsOf(secret: string): readonly string[] {
  const password = URL.canParse(secret) ? new URL(secret).password : "";
  return [
    secret,
    encodeURIComponent(secret),
    JSON.stringify(secret).slice(1, -1),
    quote(secret).slice(1, -1),
    password,
    decoded(password || secret),
  ];
}

/** A server gets the password of a URL without its percent-encoding. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
