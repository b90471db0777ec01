/** The rows of one query, as JSON. They wait for their place in the stream, and each change removes its row. */
import { Buffer } from "node:buffer";
import { textIn } from "../../../../proto/text_cache.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { writeJsonString } from "../../../core/records/json/json_string.ts";
import type { CopiedRows } from "../../shared/mirror/backfill/records.ts";
import {
  doubleText,
  floatText,
  isRealDate,
  writeHex,
} from "../binlog/value_text.ts";
import { replaceZeroBytes } from "../changed_values.ts";
import type { CatalogColumn } from "./columns.ts";
import { isPlain } from "./text_keys.ts";

export interface Layout {
  readonly columns: readonly CatalogColumn[];
  readonly key: readonly string[];
  readonly textKeys?: readonly string[];
}

const char = {
  quote: 34,
  point: 46,
  zero: 48,
  T: 84,
  Z: 90,
  n: 110,
  open: 123,
  close: 125,
  sqlNull: 251,
};
const utf8 = new TextDecoder();

/** The JSON of a key, as records have it. Each text is that of `recordText`, in the order of the key. */
export function keyJson(
  { columns, key }: Layout,
  texts: readonly string[],
): string {
  const members = columns.flatMap(({ name, form }) => {
    const text = texts[key.indexOf(name)];
    if (text === undefined) return [];
    return `${JSON.stringify(name)}:${
      /^(number|float|double)$/.test(form) ? text : JSON.stringify(text)
    }`;
  });
  return `{${members}}`;
}

export class Chunk implements CopiedRows {
  /** For each column, the number of values with a zero date or a zero byte. */
  readonly changed: number[];
  /** True if one of the `textKeys` has a text that is not plain. */
  hasOddText = false;
  readonly #isTextKey: readonly boolean[];
  readonly #columns: readonly CatalogColumn[];
  readonly #labels: readonly DataView[];
  readonly #keyColumns: readonly number[];
  readonly #out: ByteWriter;
  /** For each row, the starts of the rest of its payload and of its key, and its end. An absent row has only a key. */
  #borders: number[] = [];
  /** The start of each member of the row that is being written. */
  readonly #members: Int32Array;
  #index: Map<string, number> | undefined;
  #at = 0;

  /** The chunk adds to `out`, and uses it until its rows are records. */
  constructor(
    { columns, key, textKeys = [] }: Layout,
    out: ByteWriter = new ByteWriter(),
  ) {
    this.#columns = columns;
    this.#isTextKey = columns.map((it) =>
      textKeys.includes(it.name.toLowerCase())
    );
    this.#labels = columns.map(({ name }, n) => {
      const label = new ByteWriter().text(
        `${n ? "," : "{"}${JSON.stringify(name)}:`,
      );
      return new DataView(label.bytes.buffer, 0, label.length);
    });
    this.#keyColumns = columns.flatMap(({ name }, n) =>
      key.includes(name) ? n : []
    );
    this.#members = new Int32Array(columns.length + 1);
    this.changed = columns.map(() => 0);
    this.#out = out;
  }

  get count(): number {
    return this.#borders.length / 3;
  }

  /** Must be asked before any change. */
  get bytes(): number {
    return (this.#borders.at(-1) ?? 0) - (this.#borders[0] ?? 0);
  }

  /** Adds the row of the text protocol at `start`. Returns the place of any further values. */
  add(view: DataView, start: number): number {
    const out = this.#out, columns = this.#columns, members = this.#members;
    let at = start, nulls = "";
    for (let n = 0; n < columns.length; n++) {
      const label = this.#labels[n]!;
      members[n] = out.length;
      out.range(label, 0, label.byteLength);
      let size = view.getUint8(at++);
      if (size === char.sqlNull) {
        out.text("null");
        continue;
      }
      if (size > char.sqlNull) {
        const width = size === 252 ? 2 : size === 253 ? 3 : 8;
        size = view.getUint32(at, true) % 256 ** width;
        at += width;
      }
      this.#writeValue(n, view, at, at + size);
      if (columns[n]!.form === "json" && view.getUint8(at) === char.n) {
        nulls += `,${JSON.stringify(columns[n]!.name)}`;
      }
      at += size;
    }
    members[columns.length] = out.length;
    out.byte(char.close);
    if (nulls) out.text(`,"json_nulls":[${nulls.slice(1)}]`);
    const keyAt = out.byte(char.close).length;
    for (const n of this.#keyColumns) {
      out.byte(out.length === keyAt ? char.open : 44).reserve(
        members[n + 1]! - members[n]!,
      );
      out.range(out.view, members[n]! + 1, members[n + 1]!);
    }
    this.#borders.push(members[0]!, keyAt, out.byte(char.close).length);
    return at;
  }

  /** Afterwards it has one row for each of these keys, in their order. */
  arrange(keys: readonly string[]): void {
    const index = this.#buildIndex(), borders = this.#borders, out = this.#out;
    this.#borders = keys.flatMap((key) => {
      const at = index.get(key), start = out.length;
      return at === undefined
        ? [start, start, out.text(key).length]
        : borders.slice(at, at + 3);
    });
  }

  /** Sorts the rows by their texts, so that the same rows always get the same numbers. Their last column has 0. */
  number(): void {
    const out = this.#out,
      label = `${JSON.stringify(this.#columns.at(-1)!.name)}:`;
    const rows = Array.from(
      { length: this.count },
      (_, i) => this.#rowAt(3 * i).toString(),
    );
    this.#borders = rows.sort().flatMap((row, i) => {
      const start = out.length, at = row.lastIndexOf(label) + label.length;
      const keyAt =
        out.text(`${row.slice(0, at)}${i + 1}${row.slice(at + 1)}`).length;
      return [start, keyAt, out.text(`{${label}${i + 1}}`).length];
    });
  }

  /** Removes the row with this key: the stream has its whole fate. */
  drop(key: Uint8Array): void {
    const at = (this.#index ??= this.#buildIndex()).get(utf8.decode(key));
    if (at !== undefined) this.#borders[at] = -1;
  }

  /** Removes the rows that a later read of them does not have alike. Returns the JSON of their keys. */
  dropUnlike(later: Chunk): string[] {
    const index = later.#buildIndex(), keys: string[] = [];
    for (let at = 0; at < this.#borders.length; at += 3) {
      if (this.#borders[at]! < 0) continue;
      const key = this.keyAt(at / 3), other = index.get(key);
      if (other !== undefined && later.#rowAt(other).equals(this.#rowAt(at))) {
        continue;
      }
      this.#borders[at] = -1;
      keys.push(key);
    }
    return keys;
  }

  /** The JSON of the key of row `i`. */
  keyAt(i: number): string {
    return utf8.decode(
      this.#out.bytes.subarray(
        this.#borders[3 * i + 1],
        this.#borders[3 * i + 2],
      ),
    );
  }

  moveTo(i: number): "present" | "absent" | "dropped" {
    const start = this.#borders[this.#at = 3 * i]!;
    return start < 0
      ? "dropped"
      : start === this.#borders[3 * i + 1]
      ? "absent"
      : "present";
  }

  writeKey(out: ByteWriter): void {
    out.range(
      this.#out.view,
      this.#borders[this.#at + 1]!,
      this.#borders[this.#at + 2]!,
    );
  }

  writeAfter(payload: ByteWriter): void {
    payload.range(
      this.#out.view,
      this.#borders[this.#at]!,
      this.#borders[this.#at + 1]!,
    );
  }

  #buildIndex(): Map<string, number> {
    const index = new Map<string, number>();
    for (let i = 0; i < this.count; i++) index.set(this.keyAt(i), 3 * i);
    return index;
  }

  #rowAt(at: number): Buffer {
    const start = this.#borders[at]!, { buffer, byteOffset } = this.#out.bytes;
    return Buffer.from(
      buffer,
      byteOffset + start,
      this.#borders[at + 1]! - start,
    );
  }

  #writeValue(n: number, view: DataView, start: number, end: number): void {
    const out = this.#out, { form } = this.#columns[n]!;
    switch (form) {
      case "number":
        return void out.range(view, start, end);
      case "float":
      case "double": {
        const value = Number(
          textIn(
            new Uint8Array(view.buffer),
            view.byteOffset + start,
            view.byteOffset + end,
          ),
        );
        return void out.text(
          form === "float" ? floatText(value) : doubleText(value),
        );
      }
      case "bytes":
        return writeHex(out, view, start, end);
      case "date":
      case "datetime":
      case "timestamp":
        if (writeMoment(out, view, start, end, form === "timestamp")) return;
        this.changed[n]!++;
        return void out.text("null");
    }
    const at = out.length;
    if (this.#isTextKey[n]) this.hasOddText ||= !isPlain(view, start, end);
    if (form === "json") out.range(view, start, end);
    else writeJsonString(out, view, start, end);
    const isPlainText = out.length - at === end - start + 2;
    if (!isPlainText && replaceZeroBytes(out, at)) this.changed[n]!++;
  }
}

/** Returns false for a date of no calendar. */
function writeMoment(
  out: ByteWriter,
  view: DataView,
  start: number,
  end: number,
  hasZone: boolean,
): boolean {
  const year = 100 * twoDigits(view, start) + twoDigits(view, start + 2);
  if (
    !isRealDate(year, twoDigits(view, start + 5), twoDigits(view, start + 8))
  ) return false;
  let last = end;
  if (end - start > 19) {
    while (view.getUint8(last - 1) === char.zero) last--;
    if (view.getUint8(last - 1) === char.point) last--;
  }
  const at = out.byte(char.quote).length;
  out.range(view, start, last);
  if (last - start > 10) out.bytes[at + 10] = char.T;
  if (hasZone) out.byte(char.Z);
  out.byte(char.quote);
  return true;
}

function twoDigits(view: DataView, at: number): number {
  return 10 * view.getUint8(at) + view.getUint8(at + 1) - 11 * char.zero;
}
