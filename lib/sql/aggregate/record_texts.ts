/** Reads the parts of records as `fieldText` gives them. It cuts plain members out of the batch, which saves a parse. */
import { Buffer } from "node:buffer";
import type { BatchView } from "../../data/batch_view.ts";
import { isNullCell } from "../../data/cell_marks.ts";
import {
  fieldJson,
  fieldText,
  memberAt,
  type RecordField,
} from "../../data/field.ts";
import {
  JsonFlag,
  type JsonLayout,
  JsonParts,
  scanJson,
} from "../../data/json_scan.ts";

const quoteMark = 0x22, nine = 0x39;

export class RecordTexts {
  readonly #batch: BatchView;
  /** One character for each byte of the batch. */
  readonly #bytes: string;
  readonly #parts = new JsonParts();
  /** The place of each name among the parts, and the layout for which that holds. */
  readonly #places = new Map<unknown, number>();
  #layout: JsonLayout | undefined;
  #flags = 0;
  #i = 0;

  constructor(batch: BatchView) {
    const { buffer, byteOffset, length } = batch.bytes;
    this.#batch = batch;
    this.#bytes = Buffer.from(buffer, byteOffset, length).toString("latin1");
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
      this.#places.set(this.#textIn(start, end), k);
    }
  }

  /** True if the payload is an object with this member. */
  has(name: string): boolean {
    return (this.#flags & JsonFlag.Object) !== 0 && this.#places.has(name);
  }

  /** Undefined for SQL's NULL. Throws InvalidArgument if the payload is not what the field needs. */
  text(field: RecordField): string | undefined {
    const batch = this.#batch, i = this.#i, path = field.jsonPath;
    if (!path || !(this.#flags & JsonFlag.Object)) {
      return fieldText(field(batch, i));
    }
    const k = this.#places.get(path[0]);
    if (k === undefined) return undefined;
    const start = this.#parts.valueStarts[k]!, end = this.#parts.valueEnds[k]!;
    const text = path.length === 1
      ? this.#textIn(start, end)
      : fieldText(memberAt(fieldJson(batch, start, end), path.slice(1)));
    return text === "" && isNullCell(batch, i, path.at(-1)!) ? undefined : text;
  }

  /** The idempotency key, with one character for each byte. */
  idempotencyKey(): string {
    const { byteOffset, length } = this.#batch.idempotencyKey(this.#i);
    const start = byteOffset - this.#batch.bytes.byteOffset;
    return this.#bytes.slice(start, start + length);
  }

  #textIn(start: number, end: number): string | undefined {
    const bytes = this.#bytes, first = bytes.charCodeAt(start);
    if (first === quoteMark) {
      const isPlain = !(this.#flags & (JsonFlag.Escapes | JsonFlag.NonAscii));
      if (isPlain) return bytes.slice(start + 1, end - 1);
    } else if (first <= nine && !(this.#flags & JsonFlag.OddNumbers)) {
      return bytes.slice(start, end);
    }
    return fieldText(fieldJson(this.#batch, start, end));
  }
}
