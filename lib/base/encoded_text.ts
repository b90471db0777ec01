// Pure: no I/O, no clock, no randomness.
/** Undoes the encodings in which a message can quote a text, without knowing which ones it has. */

export interface Unescaped {
  readonly text: string;
  /** The index in the escaped text for an index in `text`, or for its end. */
  placeOf(index: number): number;
}

/** One way to read the characters from `start` to before `end`. */
export interface EncodedWord {
  readonly start: number;
  readonly end: number;
  readonly decoded: string;
}

const escape =
  /%[c-f][\da-f](?:%[89ab][\da-f])+|%[\da-f]{2}|\\(?:u[\da-f]{4}|x[\da-f]{2}|[^\s])|&(?:#\d{1,6}|#x[\da-f]{1,5}|amp|lt|gt|quot|apos);/gi;
const named: Readonly<Record<string, string>> = {
  "\\b": "\b",
  "\\f": "\f",
  "\\n": "\n",
  "\\r": "\r",
  "\\t": "\t",
  "&amp;": "&",
  "&lt;": "<",
  "&gt;": ">",
  "&quot;": '"',
  "&apos;": "'",
};
const utf8 = new TextDecoder();

/** Removes one layer of the escapes of URLs, JSON, C, HTML and XML. */
export function unescaped(escaped: string): Unescaped {
  /** From this index of the result on, the escaped text is ahead by `lead`. */
  const shifts: { index: number; lead: number }[] = [];
  let lead = 0;
  const text = escaped.replace(escape, (found, at: number) => {
    const character = characterOf(found);
    lead += found.length - character.length;
    shifts.push({ index: at + found.length - lead, lead });
    return character;
  });
  return {
    text,
    placeOf: (index) =>
      index + (shifts.findLast((each) => each.index <= index)?.lead ?? 0),
  };
}

function characterOf(found: string): string {
  if (found[0] === "%") return hexText(found.replaceAll("%", ""));
  const [, hex, decimal] = /^(?:\\[ux]|&#x)(\w+)|^&#(\d+)/i.exec(found) ?? [];
  if (hex) return String.fromCodePoint(parseInt(hex, 16));
  if (decimal) return String.fromCodePoint(Number(decimal));
  return named[found] ?? found.slice(1);
}

/** Each word that can be Base64 or hex, read from each position at which its groups can start. */
export function* encodedWords(text: string): Generator<EncodedWord> {
  for (const { 0: word, index: start } of text.matchAll(/[\w+/-]{4,}=*/g)) {
    const end = start + word.length;
    for (let skipped = 0; skipped < 4; skipped++) {
      yield { start, end, decoded: base64Text(word.slice(skipped)) };
    }
  }
  for (const { 0: word, index: start } of text.matchAll(/[\da-f]{8,}/gi)) {
    const end = start + word.length;
    yield { start, end, decoded: hexText(word) };
    yield { start, end, decoded: hexText(word.slice(1)) };
  }
}

/** Reads both alphabets of Base64. It skips other characters, and the rest of a cut group. */
export function base64Text(word: string): string {
  const digits = word.replaceAll("-", "+").replaceAll("_", "/")
    .replace(/[^\w+/]/g, "");
  const bytes = atob(digits.length % 4 === 1 ? digits.slice(0, -1) : digits);
  return utf8.decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)));
}

function hexText(digits: string): string {
  const pairs = digits.match(/../g) ?? [];
  return utf8.decode(Uint8Array.from(pairs, (pair) => parseInt(pair, 16)));
}
