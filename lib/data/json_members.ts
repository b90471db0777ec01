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
    const { view } = this.#text, start = this.#start;
    if (!(this.flags & JsonFlag.Spaces)) {
      const end = this.valueEnds[to - 1]! - start;
      return void out.range(view, this.nameStarts[from]! - 1 - start, end).byte(
        0x2c,
      );
    }
    for (let i = from; i < to; i++) {
      out.range(
        view,
        this.nameStarts[i]! - 1 - start,
        this.nameEnds[i]! + 1 - start,
      )
        .byte(0x3a)
        .range(view, this.valueStarts[i]! - start, this.valueEnds[i]! - start)
        .byte(0x2c);
    }
  }
}

/** A member's bytes follow from its name and value, so every writer can use those of any document. */
export const lastMembers: JsonMembers = new JsonMembers();
