/**
 * The names of an object's members, in order. With them the values are cut from the scanned text, which
 * takes half the time of `JSON.parse`.
 */
import { ByteWriter } from "./byte_writer.ts";
import { type Holder, type JsonParts, surplusBytes } from "./json_scan.ts";

export class JsonLayout {
  readonly names: readonly string[];
  /** The names as UTF-8, one after the other, and the end of each. */
  readonly #bytes = new ByteWriter();
  readonly #ends: readonly number[];
  readonly #template: Holder;

  /** The names are different, and in the order in which an object lists them. */
  constructor(names: readonly string[]) {
    this.names = names;
    this.#ends = names.map((name) => this.#bytes.text(name).length);
    // Of all ways to make an object, `JSON.parse` makes the fastest one to copy.
    const members = names.map((name) => `${JSON.stringify(name)}:null`);
    this.#template = JSON.parse(`{${members}}`);
  }

  /**
   * The values of an object without escapes and odd numbers. Undefined if it has other names. `text` is
   * the range of `view` that begins at `start`, and `parts` are from its scan.
   */
  valuesIn(
    text: string,
    view: DataView,
    start: number,
    parts: JsonParts,
    isAscii: boolean,
  ): unknown[] | undefined {
    if (!this.#hasNames(view, parts)) return undefined;
    const values = new Array<unknown>(parts.count);
    // A position in `view` minus this number is the position in `text`.
    let shift = start;
    for (let i = 0; i < values.length; i++) {
      const from = parts.valueStarts[i]!, to = parts.valueEnds[i]!;
      if (!isAscii) shift += surplusBytes(view, parts.nameStarts[i]!, from);
      const first = from - shift;
      if (!isAscii) shift += surplusBytes(view, from, to);
      values[i] = view.getUint8(from) === 0x22
        ? text.slice(first + 1, to - shift - 1)
        : integerIn(view, from, to) ?? valueOf(text.slice(first, to - shift));
    }
    return values;
  }

  objectOf(values: readonly unknown[]): Holder {
    const { names } = this;
    const object = { ...this.#template };
    for (let i = 0; i < names.length; i++) object[names[i]!] = values[i];
    return object;
  }

  #hasNames(view: DataView, parts: JsonParts): boolean {
    const ends = this.#ends, own = this.#bytes.view;
    if (parts.count !== ends.length) return false;
    for (let i = 0, at = 0; i < ends.length; i++) {
      const end = ends[i]!, offset = parts.nameEnds[i]! - end;
      if (parts.nameStarts[i] !== at + offset) return false;
      for (; at + 4 <= end; at += 4) {
        if (own.getInt32(at, true) !== view.getInt32(at + offset, true)) {
          return false;
        }
      }
      for (; at < end; at++) {
        if (own.getUint8(at) !== view.getUint8(at + offset)) return false;
      }
    }
    return true;
  }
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
