// Pure: no I/O, no clock, no randomness.
/**
 * Keeps the values of secrets out of errors and log lines. A server can quote a part of a secret, escape
 * it, encode it and cut it short, also one after the other. So the message is decoded for the search.
 */
import { encodedWords, unescaped } from "./encoded_text.ts";
import { partsOf } from "./secret_parts.ts";

/** The characters of a message from `start` to before `end` show the secret with this reference. */
interface Finding {
  readonly start: number;
  readonly end: number;
  readonly reference: string;
}

/** The reference of each text that must not be shown. */
type Parts = ReadonlyMap<string, string>;

/** A URL in JSON in a web page has three layers of escapes. */
const escapeLayersMax = 3;
/** Fewer characters of a secret also occur by chance. */
const telltaleChars = 4;
/** A start of a secret with this length is hidden even if no mark says that it was cut. */
const unmarkedStartChars = 16;
/** The mark of a cut, which can follow half an escape. */
const cutMark = /^([%\\&][#\w]{0,5})?(…|\.\.\.|\*\*\*)/;

/** Returns a function that replaces secrets in a message by their references. A second call changes nothing. */
export function secretHider(
  secrets: Iterable<readonly [reference: string, value: string]>,
): (message: string) => string {
  // The pipeline file shows a default, so a default is no secret.
  const hidden = [...secrets].filter(([reference, value]) =>
    value !== "" && !reference.endsWith(`:-${value}}`)
  );
  if (hidden.length === 0) return (message) => message;
  let parts: Parts | undefined;
  return (message) => {
    parts ??= new Map(
      hidden.flatMap(([reference, value]) =>
        partsOf(value).flatMap(spellingsOf).map((each) => [each, reference])
      ),
    );
    const references = hidden.flatMap(([reference]) =>
      [...placesOf(reference, message)]
        .map((start) => ({ start, end: start + reference.length, reference }))
    );
    return replaced(message, [...references, ...findings(message, parts)]);
  };
}

/** The changes that decoding the message does not undo. */
function spellingsOf(part: string): string[] {
  return [part, unescaped(part).text].flatMap((each) => [
    each,
    each.replaceAll(" ", "+"),
    each.replaceAll("+", " "),
    each.replace(/\s+/g, " "),
    each.replaceAll("'", "''"),
  ]).filter((each) => each.trim() !== "");
}

function findings(
  text: string,
  parts: Parts,
  layers = escapeLayersMax,
): Finding[] {
  const found = [...plainFindings(text, parts)];
  if (layers === 0) return found;
  for (const { start, end, decoded } of encodedWords(text)) {
    const reference = referenceIn(decoded, parts);
    if (reference) found.push({ start, end, reference });
  }
  const inner = unescaped(text);
  if (inner.text === text) return found;
  return found.concat(
    findings(inner.text, parts, layers - 1).map((each) => ({
      start: inner.placeOf(each.start),
      end: inner.placeOf(each.end),
      reference: each.reference,
    })),
  );
}

/** Any word can be decoded, so a short secret only counts as the password of `user:password`. */
function referenceIn(decoded: string, parts: Parts): string | undefined {
  for (const text of new Set([decoded, unescaped(decoded).text])) {
    for (const { start, end, reference } of plainFindings(`${text}…`, parts)) {
      const isPassword = text[start - 1] === ":" && end === text.length;
      if (isPassword || end - start >= telltaleChars) return reference;
    }
  }
  return undefined;
}

function* plainFindings(text: string, parts: Parts): Generator<Finding> {
  for (const [part, reference] of parts) {
    for (const start of placesOf(part.slice(0, telltaleChars), text)) {
      let length = 0;
      while (length < part.length && text[start + length] === part[length]) {
        length++;
      }
      const end = start + length;
      // Other URLs and paths start in the same way.
      const isCut = cutMark.test(text.slice(end, end + 9)) ||
        length >= unmarkedStartChars && !/^(\w+:\/)?\//.test(part);
      if (length === part.length || isCut) yield { start, end, reference };
    }
  }
}

function* placesOf(sought: string, text: string): Generator<number> {
  for (let at = -1; (at = text.indexOf(sought, at + 1)) >= 0;) yield at;
}

/** Findings that overlap become one reference: that of the first and longest. */
function replaced(message: string, found: Finding[]): string {
  found.sort((a, b) => a.start - b.start || b.end - a.end);
  let result = "", done = 0;
  for (const { start, end, reference } of found) {
    if (start >= done) {
      result += message.slice(done, start);
      // Behind a server, the reference would read as a part of its name.
      const isPath = message[start] === "/" && /:\/\/[^\s/"']+$/.test(result);
      result += isPath ? "/…" : reference;
    }
    done = Math.max(done, end);
  }
  return result + message.slice(done);
}

/** Changes the error itself, because its class and its cause decide about the retry. */
export function hideInError(
  error: unknown,
  hide: (text: string) => string,
): unknown {
  for (let each = error; each instanceof Error; each = each.cause) {
    const message = hide(each.message);
    if (message === each.message) continue;
    each.message = message;
    if (each.stack) each.stack = hide(each.stack);
  }
  return error;
}
