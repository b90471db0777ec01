// Pure: no I/O, no clock, no randomness.
/** References to secrets in the options of a connector: `${env:NAME}`, `${env:NAME:-default}` and `${file:PATH}`. */
import { quote } from "../../base/errors.ts";

/** The values of secrets by their reference. */
export type Secrets = ReadonlyMap<string, string>;

export interface Reference {
  /** The reference as written. */
  readonly text: string;
  readonly kind: "env" | "file";
  readonly name: string;
  /** The value of a variable that is not set or empty. */
  readonly fallback: string | undefined;
}

const reference = /\$\{(env|file):([^}]+)\}/g;

export function hasReference(text: string): boolean {
  return text.search(reference) >= 0;
}

/** Replaces each reference of a text by its value, if it has one. A value is not searched again. */
export function replaceReferences(
  written: string,
  valueOf: (reference: Reference) => string | undefined,
): string {
  return written.replace(reference, (text, kind, rest: string) => {
    const [, name = rest, fallback] = kind === "env" &&
        /^(.+?):-(.*)$/s.exec(rest) || [];
    return valueOf({ text, kind, name, fallback }) ?? text;
  });
}

export function referencesOf(text: string): readonly Reference[] {
  const found: Reference[] = [];
  replaceReferences(text, (each) => void found.push(each));
  return found;
}

/** The references in the texts of a JSON object. */
export function referencesIn(json: string): readonly Reference[] {
  const found: Reference[] = [];
  parseWith(json, (each) => void found.push(each));
  return found;
}

/** Parses options, and puts in the secrets. A secret stays inside of its text. */
export function withSecrets(json: string, secrets: Secrets): unknown {
  return parseWith(json, ({ text }) => secrets.get(text));
}

function parseWith(
  json: string,
  valueOf: (reference: Reference) => string | undefined,
): unknown {
  return JSON.parse(
    json || "{}",
    (_name, value) =>
      typeof value === "string" ? replaceReferences(value, valueOf) : value,
  );
}

/** Returns a function that replaces secrets in a message by their references. */
export function secretHider(
  secrets: Iterable<readonly [reference: string, value: string]>,
): (message: string) => string {
  const references = new Map(
    [...secrets].flatMap(([text, value]) =>
      // A default stands in the pipeline, so it is no secret.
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
