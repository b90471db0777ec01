/**
 * Keeps the outermost members of the document that was read last. Most functions return many of them
 * unchanged and in order, and a copy of their bytes is much faster than encoding them again. The values
 * of a document with a known layout are cut from its text, which takes half the time of `JSON.parse`.
 */
import { Buffer } from "node:buffer";
import { ByteWriter } from "../byte_writer.ts";
import {
  type Holder,
  JsonFlag,
  type JsonLayout,
  JsonParts,
  surplusBytes,
} from "./json_scan.ts";

/** A text that is cut from a document keeps the document in memory. So a longer one is parsed whole. */
const slicedDocumentCharsMax = 2_048;

/** What all documents of one layout have in common. */
interface Template {
  readonly layout: JsonLayout;
  readonly names: readonly string[];
  readonly object: Holder;
}

export class JsonMembers extends JsonParts {
  flags = 0;
  /** True if the document is an object without an object or array inside. */
  isFlat = false;
  /** The members as they were read. A later document gets other arrays, so a reader can keep these. */
  names: readonly string[] = [];
  values: readonly unknown[] = [];
  /** True while a value is written. A getter in that value can read another document. */
  isInUse = false;
  /** A copy of the document, because a function can overwrite its payload. */
  readonly #text: ByteWriter = new ByteWriter();
  /** The memory of `#text`. It decodes a range in half the time of a TextDecoder. */
  #buffer: Buffer = Buffer.alloc(0);
  #template: Template | undefined;
  /** The last object that was made from the template. */
  #made: Holder | undefined;
  #start = 0;
  #kept = 0;
  #next = 0;

  /** Copies the document that was just scanned. Returns its text, if that is ASCII. */
  take(view: DataView, start: number, end: number): string | undefined {
    this.#start = start;
    this.#kept = this.#text.length = 0;
    const { bytes, length } = this.#text.range(view, start, end);
    if (this.flags & JsonFlag.NonAscii) return undefined;
    if (this.#buffer.length !== bytes.length) {
      this.#buffer = Buffer.from(bytes.buffer);
    }
    return this.#buffer.toString("latin1", 0, length);
  }

  /** The value of the text that was just scanned. Undefined if it has no known layout. */
  read(text: string, view: DataView, start: number): Holder | undefined {
    const template = this.#template;
    if (
      !template || template.layout !== this.layout || !this.#isPlain() ||
      text.length > slicedDocumentCharsMax
    ) return undefined;
    const names = this.names = template.names;
    const values = this.values = this.#valuesIn(text, view, start);
    const object = { ...template.object };
    for (let i = 0; i < names.length; i++) object[names[i]!] = values[i];
    return this.#made = object;
  }

  /** `text` is the range of `view` that begins at `start`. It has no escape and no odd number. */
  #valuesIn(text: string, view: DataView, start: number): unknown[] {
    const isAscii = !(this.flags & JsonFlag.NonAscii);
    const values = new Array<unknown>(this.count);
    // A position in `view` minus this number is the position in `text`.
    let shift = start;
    for (let i = 0; i < values.length; i++) {
      const from = this.valueStarts[i]!, to = this.valueEnds[i]!;
      if (!isAscii) shift += surplusBytes(view, this.nameStarts[i]!, from);
      const first = from - shift;
      if (!isAscii) shift += surplusBytes(view, from, to);
      values[i] = view.getUint8(from) === 0x22
        ? text.slice(first + 1, to - shift - 1)
        : decimalIn(view, from, to) ?? valueOf(text.slice(first, to - shift));
    }
    return values;
  }

  /** `value` is the result of the `readJson` that has filled these parts. */
  keep(value: unknown): void {
    this.#kept = this.#next = 0;
    this.isFlat = false;
    if (value === undefined || !this.#isPlain()) return;
    if (value !== this.#made) this.#list(value as Holder);
    const { names, values } = this;
    let isFlat = true;
    for (let i = 0; i < values.length; i++) {
      if (isNested(values[i])) isFlat = false;
    }
    this.isFlat = isFlat;
    if (this.#isInOrder(names)) this.#kept = names.length;
  }

  #list(value: Holder): void {
    const { layout } = this, names = this.names = Object.keys(value);
    this.values = Object.values(value);
    if (!layout || layout === this.#template?.layout) return;
    if (!this.#isInOrder(names)) return;
    // Of all ways to make an object, `JSON.parse` makes the fastest one to copy.
    const members = names.map((name) => `${JSON.stringify(name)}:null`);
    this.#template = { layout, names, object: JSON.parse(`{${members}}`) };
  }

  /** An object has a repeated name only once, and puts names that are integers first. */
  #isInOrder(names: readonly string[]): boolean {
    return names.length > 0 && names.length === this.count &&
      names[0]!.charCodeAt(0) - 0x30 >>> 0 > 9;
  }

  /** True for an object without escapes. The writer may spell an escaped character differently. */
  #isPlain(): boolean {
    return (this.flags & (JsonFlag.Object | JsonFlag.Escapes)) ===
      JsonFlag.Object;
  }

  /** The index of one of the next two members, if it has this name and value. Otherwise -1. */
  find(name: string, value: unknown): number {
    let i = this.#next;
    if (i < this.#kept && this.names[i] !== name) i++;
    if (i >= this.#kept || this.names[i] !== name) return -1;
    this.#next = i + 1;
    const isAsRead = typeof value === "string" ||
      !(this.flags & JsonFlag.OddNumbers) && !isNested(value);
    return isAsRead && this.values[i] === value ? i : -1;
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

function isNested(value: unknown): boolean {
  return typeof value === "object" && value !== null;
}

function valueOf(text: string): unknown {
  if (text === "null") return null;
  if (text === "true" || text === "false") return text === "true";
  return text.charCodeAt(0) <= 0x39 ? Number(text) : JSON.parse(text);
}

/** Undefined unless the range has only digits and a point. Up to 15 digits, the division gives the nearest double. */
function decimalIn(
  view: DataView,
  start: number,
  end: number,
): number | undefined {
  let value = 0;
  let divisor = 0;
  for (let at = start; at < end; at++) {
    const byte = view.getUint8(at);
    if (byte - 0x30 >>> 0 <= 9) {
      value = value * 10 + byte - 0x30;
      divisor *= 10;
    } else if (byte === 0x2e) divisor = 1;
    else return undefined;
  }
  return divisor > 0 ? value / divisor : value;
}
