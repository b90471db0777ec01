/**
 * The names of an object's members, in order. The records of a stream often have the same names. Their
 * values are then cut from the scanned text, which takes half the time of `JSON.parse`.
 */
import type { Holder, JsonParts } from "./json_scan.ts";

export class JsonLayout {
  readonly #names: readonly string[];
  readonly #template: Holder;

  /** The names are different, and in the order in which an object lists them. */
  constructor(names: readonly string[]) {
    this.#names = names;
    // Of all ways to make an object, `JSON.parse` makes the fastest one to copy.
    const members = names.map((name) => `${JSON.stringify(name)}:null`);
    this.#template = JSON.parse(`{${members}}`);
  }

  /**
   * The value of an object without escapes and odd numbers. Undefined if it has other names. `text` is
   * the range of `view` that begins at `start`, and `parts` are from its scan.
   */
  read(
    text: string,
    view: DataView,
    start: number,
    parts: JsonParts,
    isAscii: boolean,
  ): Holder | undefined {
    const names = this.#names;
    if (parts.count !== names.length) return undefined;
    const value = { ...this.#template };
    // A position in `view` minus this number is the position in `text`.
    let shift = start;
    for (let i = 0; i < names.length; i++) {
      const name = names[i]!;
      const nameStart = parts.nameStarts[i]!, nameEnd = parts.nameEnds[i]!;
      const from = parts.valueStarts[i]!, to = parts.valueEnds[i]!;
      const at = nameStart - shift;
      if (!isAscii) shift += surplusBytes(view, nameStart, nameEnd);
      if (nameEnd - shift - at !== name.length) return undefined;
      for (let k = 0; k < name.length; k++) {
        if (text.charCodeAt(at + k) !== name.charCodeAt(k)) return undefined;
      }
      const first = from - shift;
      if (!isAscii) shift += surplusBytes(view, from, to);
      value[name] = view.getUint8(from) === 0x22
        ? text.slice(first + 1, to - shift - 1)
        : integerIn(view, from, to) ?? valueOf(text.slice(first, to - shift));
    }
    return value;
  }
}

/** The bytes of a range of UTF-8, minus its length as a string. */
export function surplusBytes(
  view: DataView,
  start: number,
  end: number,
): number {
  let surplus = 0;
  for (let at = start; at < end; at++) {
    while (at + 4 < end && (view.getInt32(at) & 0x80808080) === 0) at += 4;
    const byte = view.getUint8(at);
    if (byte >= 0xc0) surplus += byte < 0xe0 ? 1 : 2;
  }
  return surplus;
}

function valueOf(text: string): unknown {
  if (text === "null") return null;
  if (text === "true" || text === "false") return text === "true";
  return text.charCodeAt(0) <= 0x39 ? Number(text) : JSON.parse(text);
}

/** Undefined unless the range has only digits. */
function integerIn(
  view: DataView,
  start: number,
  end: number,
): number | undefined {
  let value = 0;
  for (let at = start; at < end; at++) {
    const digit = view.getUint8(at) - 0x30;
    if (digit >>> 0 > 9) return undefined;
    value = value * 10 + digit;
  }
  return value;
}
