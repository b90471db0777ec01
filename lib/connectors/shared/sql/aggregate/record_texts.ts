/** Reads the parts of records as `fieldText` gives them. It cuts plain members out of the batch, which saves a parse. */
import { cachedText, textIn } from "../../../../../proto/text_cache.ts";
import type { BatchView } from "../../../../core/records/batch_view.ts";
import { isNullCell } from "../../../../core/records/cell_marks.ts";
import {
  fieldJson,
  fieldText,
  memberAt,
  type RecordField,
} from "../../../../core/records/field.ts";
import {
  JsonFlag,
  type JsonLayout,
  JsonParts,
  scanJson,
} from "../../../../core/records/json/json_scan.ts";
import { otherCaseNote } from "./other_case.ts";

const quoteMark = 0x22, nine = 0x39;

type ByteReader<T> = (bytes: Uint8Array, start: number, end: number) => T;

export class RecordTexts {
  readonly #batch: BatchView;
  readonly #parts = new JsonParts();
  /** The place of each name among the parts, and the layout for which that holds. */
  readonly #places = new Map<unknown, number>();
  #layout: JsonLayout | undefined;
  #flags = 0;
  #i = 0;

  constructor(batch: BatchView) {
    this.#batch = batch;
  }

  /** The other methods then read record `i`. */
  moveTo(i: number): void {
    const batch = this.#batch, parts = this.#parts;
    const { starts, ends } = batch.payloads;
    this.#i = i;
    this.#flags = scanJson(batch.view, starts[i]!, ends[i]!, parts);
    if (!(this.#flags & JsonFlag.Object)) return;
    if (parts.layout && parts.layout === this.#layout) return;
    this.#layout = parts.layout;
    this.#places.clear();
    for (let k = 0; k < parts.count; k++) {
      const start = parts.nameStarts[k]! - 1, end = parts.nameEnds[k]! + 1;
      this.#places.set(this.#textIn(start, end, true), k);
    }
  }

  /** True if the payload is an object with this member. */
  has(name: string): boolean {
    return (this.#flags & JsonFlag.Object) !== 0 && this.#places.has(name);
  }

  /**
   * Undefined for SQL's NULL. Throws InvalidArgument if the payload is not what the field needs. A text that
   * `repeats` comes from a cache, so a map finds it faster.
   */
  text(field: RecordField, repeats = false): string | undefined {
    const batch = this.#batch, i = this.#i, path = field.jsonPath;
    if (!path || !(this.#flags & JsonFlag.Object)) {
      return fieldText(field(batch, i));
    }
    const k = this.#places.get(path[0]);
    if (k === undefined) return undefined;
    const start = this.#parts.valueStarts[k]!, end = this.#parts.valueEnds[k]!;
    const text = path.length === 1
      ? this.#textIn(start, end, repeats)
      : fieldText(memberAt(fieldJson(batch, start, end), path.slice(1)));
    return text === "" && isNullCell(batch, i, path.at(-1)!) ? undefined : text;
  }

  /** Gives `read` the bytes of the same text, which saves a string. Undefined if the batch does not have them as they are. */
  inPlace<T>({ jsonPath }: RecordField, read: ByteReader<T>): T | undefined {
    if (jsonPath?.length !== 1 || !(this.#flags & JsonFlag.Object)) return;
    const k = this.#places.get(jsonPath[0]),
      { valueStarts, valueEnds } = this.#parts;
    return k === undefined
      ? k
      : this.#plainIn(valueStarts[k]!, valueEnds[k]!, read);
  }

  /** Undefined unless the record has this part only in another case. */
  otherCaseNote(field: RecordField): string | undefined {
    return otherCaseNote(field, this.#batch, this.#i);
  }

  #plainIn<T>(start: number, end: number, read: ByteReader<T>): T | undefined {
    const { bytes } = this.#batch, flags = this.#flags, first = bytes[start]!;
    if (first === quoteMark) {
      return flags & JsonFlag.Escapes
        ? undefined
        : read(bytes, start + 1, end - 1);
    }
    const isPlain = first <= nine && !(flags & JsonFlag.OddNumbers);
    return isPlain ? read(bytes, start, end) : undefined;
  }

  #textIn(start: number, end: number, repeats: boolean): string | undefined {
    const text = this.#plainIn(start, end, repeats ? cachedText : textIn);
    if (text !== undefined) return text;
    return fieldText(fieldJson(this.#batch, start, end));
  }
}
