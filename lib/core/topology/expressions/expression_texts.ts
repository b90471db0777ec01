/**
 * String functions that count in code points, and change the case of ASCII letters only, like the
 * strings extension of CEL. The library's own functions count in UTF-16 units, where an emoji has
 * length 2.
 */

/** A position in a text: an int, or a number from JSON. */
type Index = bigint | number;

/** The functions, by signature. */
export const textFunctions: Readonly<
  // deno-lint-ignore no-explicit-any -- the library calls them with values of the types that they state
  Record<string, (...args: any[]) => unknown>
> = {
  "lowerAscii(): string": (text: string) =>
    text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase()),
  "upperAscii(): string": (text: string) =>
    text.replace(/[a-z]+/g, (letters) => letters.toUpperCase()),
  "indexOf(string): int": indexOf,
  "lastIndexOf(string): int": lastIndexOf,
  ...Object.fromEntries(
    ["int", "double"].flatMap((index) => [
      [`substring(${index}): string`, substring],
      [`substring(${index}, int): string`, substring],
      [`substring(${index}, double): string`, substring],
      [`indexOf(string, ${index}): int`, indexOf],
      [`lastIndexOf(string, ${index}): int`, lastIndexOf],
    ]),
  ),
};

/** The names of these functions. */
export const textFunctionNames: ReadonlySet<string> = new Set(
  Object.keys(textFunctions).map((signature) => signature.split("(")[0]!),
);

function substring(text: string, start: Index, end?: Index): string {
  const length = lengthOf(text);
  const from = placeOf(start);
  const to = end === undefined ? length : placeOf(end);
  if (from > to || to > length) throw new Error("index out of range");
  return text.slice(unitAt(text, from), unitAt(text, to));
}

function indexOf(text: string, part: string, start: Index = 0): bigint {
  const from = placeOf(start);
  if (part === "") return BigInt(from);
  if (from >= lengthOf(text)) return -1n;
  return pointAt(text, text.indexOf(part, unitAt(text, from)));
}

function lastIndexOf(text: string, part: string, start?: Index): bigint {
  const length = lengthOf(text);
  const from = start === undefined ? length : placeOf(start);
  if (part === "") return BigInt(from);
  if (start !== undefined && from >= length) return -1n;
  return pointAt(text, text.lastIndexOf(part, unitAt(text, from)));
}

function placeOf(index: Index): number {
  const place = Number(index);
  if (place >= 0 && Number.isSafeInteger(place)) return place;
  throw new Error(`invalid index in a text: ${index}`);
}

const pair = /[\ud800-\udbff][\udc00-\udfff]/g;

function lengthOf(text: string): number {
  return text.length - (text.match(pair)?.length ?? 0);
}

/** The UTF-16 index of a code point. */
function unitAt(text: string, point: number): number {
  if (text.search(pair) < 0) return point;
  let unit = 0;
  for (let i = 0; i < point; i++) {
    unit += text.codePointAt(unit)! > 0xffff ? 2 : 1;
  }
  return unit;
}

/** The code point index of a UTF-16 index. -1 stays -1. */
function pointAt(text: string, unit: number): bigint {
  return BigInt(unit < 0 ? unit : lengthOf(text.slice(0, unit)));
}
