// Pure: no I/O, no clock, no randomness.
/** References to secrets in the options of a connector: `${env:NAME}`, `${env:NAME:-default}` and `${file:PATH}`. */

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
