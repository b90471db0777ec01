/**
 * Keeps the outermost members of the document that was read last. Most functions return many of them
 * unchanged and in order, and a copy of their bytes is much faster than encoding them again. If many
 * documents in a row have the same names, the next one is read by their layout.
 */
import { ByteWriter } from "./byte_writer.ts";
import {
  type Holder,
  JsonFlag,
  JsonParts,
  type JsonSource,
  surplusBytes,
} from "./json_scan.ts";
import { layoutRepeatsMin, slicedDocumentCharsMax } from "./limits.ts";

export class JsonMembers extends JsonParts {
  flags = 0;
  /** True if the document is an object without an object or array inside. */
  isFlat = false;
  /** True while a value is written. A getter in that value can read another document. */
  isInUse = false;
  /** A copy of the document, because a function can overwrite its payload. */
  readonly #text: ByteWriter = new ByteWriter();
  readonly #names: string[] = [];
  readonly #values: unknown[] = [];
  #layout: JsonLayout | undefined;
  /** The documents in a row that had the names of the one before. */
  #repeats = 0;
  #start = 0;
  #kept = 0;
  #next = 0;

  /** The value of the text that was just scanned. Undefined if it has no known layout. */
  read(text: string, view: DataView, start: number): Holder | undefined {
    if (!this.#isPlain() || text.length > slicedDocumentCharsMax) {
      return undefined;
    }
    const isAscii = !(this.flags & JsonFlag.NonAscii);
    return this.#layout?.read(text, view, start, this, isAscii);
  }

  /** `value` is the result of the `readJson` that has filled these parts. */
  keep(source: JsonSource, start: number, end: number, value: unknown): void {
    let hasSameNames = this.#kept === this.count;
    this.#kept = this.#next = this.#text.length = 0;
    this.isFlat = false;
    if (value === undefined || !this.#isPlain()) return;
    const isExact = !(this.flags & JsonFlag.OddNumbers);
    const names = this.#names, values = this.#values;
    let count = 0, isFlat = true;
    for (const name in value as Holder) {
      const member = (value as Holder)[name];
      const isNested = typeof member === "object" && member !== null;
      if (isNested) isFlat = false;
      if (names[count] !== name) {
        names[count] = name;
        hasSameNames = false;
      }
      values[count++] = isNested || !isExact && typeof member !== "string"
        ? undefined
        : member;
    }
    this.isFlat = isFlat;
    // An object has a repeated name only once, and puts names that are integers first.
    if (
      count === 0 || count !== this.count ||
      this.#names[0]!.charCodeAt(0) - 0x30 >>> 0 <= 9
    ) return;
    this.#text.range(source.view, this.#start = start, end);
    this.#kept = count;
    if (!hasSameNames) this.#repeats = 0;
    else if (++this.#repeats === layoutRepeatsMin) {
      this.#layout = new JsonLayout(this.#names.slice(0, count));
    }
  }

  /** True for an object without escapes. The writer may spell an escaped character differently. */
  #isPlain(): boolean {
    return (this.flags & (JsonFlag.Object | JsonFlag.Escapes)) ===
      JsonFlag.Object;
  }

  /** The index of one of the next two members, if it has this name and value. Otherwise -1. */
  find(name: string, value: unknown): number {
    let i = this.#next;
    if (i < this.#kept && this.#names[i] !== name) i++;
    if (i >= this.#kept || this.#names[i] !== name) return -1;
    this.#next = i + 1;
    return value !== undefined && this.#values[i] === value ? i : -1;
  }

  /** Writes the members from `from` to before `to`, each followed by a comma. */
  copy(out: ByteWriter, from: number, to: number): void {
    if (!(this.flags & JsonFlag.Spaces)) {
      this.#copyText(out, this.nameStarts[from]! - 1, this.valueEnds[to - 1]!);
      return void out.byte(0x2c);
    }
    for (let i = from; i < to; i++) {
      this.#copyText(out, this.nameStarts[i]! - 1, this.nameEnds[i]! + 1);
      this.#copyText(out.byte(0x3a), this.valueStarts[i]!, this.valueEnds[i]!);
      out.byte(0x2c);
    }
  }

  #copyText(out: ByteWriter, start: number, end: number): void {
    out.range(this.#text.view, start - this.#start, end - this.#start);
  }
}

/** A member's bytes follow from its name and value, so every writer can use those of any document. */
export const lastMembers: JsonMembers = new JsonMembers();

/**
 * The names of an object's members, in order. With them the values are cut from the scanned text, which
 * takes half the time of `JSON.parse`.
 */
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
