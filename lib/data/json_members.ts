/**
 * Keeps the outermost members of the document that was read last. Most functions return many of them
 * unchanged and in order, and a copy of their bytes is much faster than encoding them again. If many
 * documents in a row have the same names, the next one is read by their layout.
 */
import { ByteWriter } from "./byte_writer.ts";
import { JsonLayout } from "./json_layout.ts";
import {
  type Holder,
  JsonFlag,
  JsonParts,
  type JsonSource,
} from "./json_scan.ts";
import { layoutRepeatsMin, slicedDocumentCharsMax } from "./limits.ts";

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
  #layout: JsonLayout | undefined;
  /** The last object that the layout has made. */
  #laidOut: Holder | undefined;
  /** The documents in a row that had the names of the one before. */
  #repeats = 0;
  #start = 0;
  #kept = 0;
  #next = 0;

  /** The value of the text that was just scanned. Undefined if it has no known layout. */
  read(text: string, view: DataView, start: number): Holder | undefined {
    const layout = this.#layout;
    if (!layout || !this.#isPlain() || text.length > slicedDocumentCharsMax) {
      return undefined;
    }
    const isAscii = !(this.flags & JsonFlag.NonAscii);
    const values = layout.valuesIn(text, view, start, this, isAscii);
    if (!values) return undefined;
    this.names = layout.names;
    return this.#laidOut = layout.objectOf(this.values = values);
  }

  /** `value` is the result of the `readJson` that has filled these parts. */
  keep(source: JsonSource, start: number, end: number, value: unknown): void {
    this.#kept = this.#next = this.#text.length = 0;
    this.isFlat = false;
    if (value === undefined || !this.#isPlain()) return;
    if (value !== this.#laidOut) this.#list(value as Holder);
    const { names, values } = this;
    let isFlat = true;
    for (let i = 0; i < values.length; i++) {
      if (isNested(values[i])) isFlat = false;
    }
    this.isFlat = isFlat;
    if (!this.#isInOrder(names)) return;
    this.#text.range(source.view, this.#start = start, end);
    this.#kept = names.length;
  }

  #list(value: Holder): void {
    const names = Object.keys(value), earlier = this.names;
    this.values = Object.values(value);
    if (
      names.length !== earlier.length ||
      names.some((name, i) => name !== earlier[i]) || !this.#isInOrder(names)
    ) {
      this.names = names;
      this.#repeats = 0;
    } else if (++this.#repeats === layoutRepeatsMin) {
      this.#layout = new JsonLayout(names);
    }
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
