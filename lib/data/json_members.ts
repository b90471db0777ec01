/**
 * Keeps the outermost members of the document that was read last. Most functions return many of them
 * unchanged and in order, and a copy of their bytes is much faster than encoding them again.
 */
import { ByteWriter } from "./byte_writer.ts";
import type { Holder, JsonSource } from "./json_reader.ts";
import { JsonFlag, JsonParts } from "./json_scan.ts";

export class JsonMembers extends JsonParts {
  flags = 0;
  /** A copy of the document, because a function can overwrite its payload. */
  readonly #text: ByteWriter = new ByteWriter();
  readonly #names: string[] = [];
  readonly #values: unknown[] = [];
  #start = 0;
  #kept = 0;
  #next = 0;

  /** `value` is the result of the `readJson` that has filled these parts. */
  keep(source: JsonSource, start: number, end: number, value: unknown): void {
    this.#kept = this.#next = this.#text.length = 0;
    // The writer may spell an escaped character differently.
    if (
      value === undefined ||
      (this.flags & (JsonFlag.Object | JsonFlag.Escapes)) !== JsonFlag.Object
    ) return;
    let count = 0;
    for (const name in value as Holder) {
      const member = (value as Holder)[name];
      this.#names[count] = name;
      this.#values[count++] = typeof member === "string" ? member : undefined;
    }
    // An object has a repeated name only once, and puts names that are integers first.
    if (
      count === 0 || count !== this.count ||
      this.#names[0]!.charCodeAt(0) - 0x30 >>> 0 <= 9
    ) return;
    this.#text.range(source.view, this.#start = start, end);
    this.#kept = count;
  }

  /** Writes `"name":"value"` and returns true, if one of the next two members is just that. */
  copy(out: ByteWriter, name: string, value: unknown): boolean {
    let i = this.#next;
    if (i < this.#kept && this.#names[i] !== name) i++;
    if (i >= this.#kept || this.#names[i] !== name) return false;
    this.#next = i + 1;
    if (typeof value !== "string" || this.#values[i] !== value) return false;
    const { view } = this.#text, start = this.#start;
    const nameEnd = this.nameEnds[i]! + 1, valueStart = this.valueStarts[i]!;
    let from = this.nameStarts[i]! - 1;
    if (valueStart > nameEnd + 1) {
      out.range(view, from - start, nameEnd - start).byte(0x3a);
      from = valueStart;
    }
    out.range(view, from - start, this.valueEnds[i]! - start);
    return true;
  }
}

/** A member's bytes follow from its name and value, so every writer can use those of any document. */
export const lastMembers: JsonMembers = new JsonMembers();
