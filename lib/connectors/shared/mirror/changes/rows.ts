// Pure: no I/O, no clock, no randomness.
/**
 * Finds the values of a change in its payload, without making an object or a string. A function may
 * have rewritten the payload, so any order and spacing of its members is read.
 */
import { crc32 } from "node:zlib";
import { textIn } from "../../../../../proto/text_cache.ts";
import { isText } from "../../../../base/same_bytes.ts";
import type { BatchView } from "../../../../core/records/batch_view.ts";
import { viewOf } from "../../../../core/records/byte_writer.ts";
import {
  JsonFlag,
  JsonParts,
  scanJson,
} from "../../../../core/records/json/json_scan.ts";
import type {
  SourceColumn,
  SourceTable,
} from "../../../../core/records/table_change.ts";
import { typeNamed } from "../../column_types/postgres_types.ts";

/**
 * For column `n`, entry `2 * n` is the start of its JSON text in the batch, and the next entry is the
 * end. These two starts are no positions.
 */
export type Cells = Int32Array;
export const sqlNull = 0;
/** An update has left out this large value, which it did not change, or a field that may be computed from one. */
export const omitted = -1;

export type RowOperation = "insert" | "update" | "delete";
export type Operation = RowOperation | "truncate";

/** The payload is no change of its table. The message says why. */
export class MalformedChange extends Error {}

const operations: readonly unknown[] = [
  "insert",
  "update",
  "delete",
  "truncate",
];
const encoder = new TextEncoder();
const outerNames = ["op", "before", "after", "unchanged", "json_nulls", "newer"]
  .map(labelOf);
const outer = new JsonParts();
const members = new JsonParts();
const nullWord = 0x6e756c6c;

/** Reads the changes of one table in one batch. Each `read` overwrites the results of the last. */
export class RowReader {
  readonly names: readonly string[];
  /** True for a column whose value is the JSON text itself. Other columns have their text in a string. */
  readonly isJson: readonly boolean[];
  /** The indexes of the key's columns. */
  readonly key: readonly number[];
  /** The new row. A column that a function has removed is NULL. */
  readonly after: Cells;
  /** Has the old key, after a delete and if `hasNewKey`. */
  readonly before: Cells;
  /** True if `before` has the old row of an update, or a part of it. */
  hasBefore = false;
  hasOmitted = false;
  hasNewKey = false;
  /** A field of the new row that is no column. A function has added it. */
  unknownField: string | undefined;
  readonly #batch: BatchView;
  readonly #labels: readonly DataView[];
  /** The start of a payload up to its new row, which was its last member. Most payloads of an operation start alike. */
  readonly #heads: { [op in "insert" | "update"]?: DataView } = {};

  /** The columns from `firstField` on are fields that a function adds. */
  constructor(
    batch: BatchView,
    { columns, key }: Pick<SourceTable, "columns" | "key">,
    readonly firstField: number = columns.length,
  ) {
    this.#batch = batch;
    this.names = columns.map(([name]) => name);
    this.isJson = columns.map(([, type]) => typeNamed(type).kind === "json");
    this.key = key.map((name) => this.names.indexOf(name));
    this.#labels = this.names.map(labelOf);
    this.after = new Int32Array(2 * columns.length);
    this.before = new Int32Array(2 * columns.length);
  }

  /** Reads record `i`, which is no notice. Throws MalformedChange. */
  read(i: number): Operation {
    const { payloads } = this.#batch, { insert, update } = this.#heads;
    const start = payloads.starts[i]!, end = payloads.ends[i]!;
    this.hasBefore = this.hasOmitted = this.hasNewKey = false;
    this.unknownField = undefined;
    if (insert && this.#readAfter(insert, start, end)) return "insert";
    if (update && this.#readAfter(update, start, end)) return "update";
    return this.#readWhole(start, end);
  }

  /** The source's text of column `n`, in the row at entry `at`. Undefined if the value is omitted. */
  textAt(cells: Cells, n: number, at = 0): string | null | undefined {
    const start = cells[at + 2 * n] ?? omitted;
    if (start === omitted) return undefined;
    if (start === sqlNull) return null;
    const json = textIn(this.#batch.bytes, start, cells[at + 2 * n + 1]!);
    return json[0] === '"' && !this.isJson[n] ? JSON.parse(json) : json;
  }

  /** Reads the new row, if the payload has only this head before it. */
  #readAfter(head: DataView, start: number, end: number): boolean {
    const { view } = this.#batch, rowAt = start + head.byteLength;
    const isRead = rowAt < end && view.getUint8(end - 1) === 0x7d &&
      isText(view, start, rowAt, head) &&
      this.#readRow(rowAt, end - 1, this.after);
    if (isRead) this.#requireKey(this.after);
    return isRead;
  }

  #readWhole(start: number, end: number): Operation {
    const { view } = this.#batch;
    const { after, before } = this;
    if (!(scanJson(view, start, end, outer) & JsonFlag.Object)) {
      throw new MalformedChange("its payload is not a JSON object in UTF-8");
    }
    const [opAt, beforeAt, afterAt, unchangedAt, nullsAt, newerAt] = outerNames
      .map(
        (label) => memberNamed(view, label),
      ) as [number, number, number, number, number, number];
    const op = this.#valueAt(opAt) as Operation;
    if (!operations.includes(op)) {
      throw new MalformedChange(
        `its "op" must be one of ${operations.join(", ")}`,
      );
    }
    if (op === "truncate") return op;
    const hasBefore = this.hasBefore = this.#readMember(beforeAt, before);
    this.unknownField = undefined;
    if (op === "delete") {
      // A function can turn an update into a delete.
      if (!hasBefore) this.#readMember(afterAt, before);
      this.unknownField = undefined;
      this.#requireKey(before);
      return op;
    }
    if (!this.#readMember(afterAt, after)) {
      throw new MalformedChange('its "after" must be an object');
    }
    const unchanged = this.#columnsAt(unchangedAt);
    for (const n of unchanged) this.#omitIfMissing(n);
    if (unchanged.length > 0) this.#keepFields();
    if (newerAt >= 0) this.#omitNewer(Object(this.#valueAt(newerAt)));
    for (const n of this.#columnsAt(nullsAt)) {
      const nullEnd = after[2 * n + 1]!;
      if (after[2 * n] !== sqlNull || nullEnd === 0) continue;
      after[2 * n] = nullEnd - 4;
      this.#addSpaces(after, n);
    }
    this.#requireKey(after);
    this.hasNewKey = hasBefore && this.key.every((n) => before[2 * n]! > 0) &&
      !hasSameKey(view, this.key, before, 0, after, 0);
    if (
      !hasBefore && afterAt === outer.count - 1 &&
      Math.max(unchangedAt, nullsAt, newerAt) < 0
    ) {
      const size = outer.valueStarts[afterAt]! - start;
      this.#heads[op] = new DataView(
        view.buffer,
        view.byteOffset + start,
        size,
      );
    }
    return op;
  }

  /** A function cannot compute a field from a value that it has not got, so a missing field is not NULL. */
  #keepFields(): void {
    for (let n = this.firstField; n < this.names.length; n++) {
      this.#omitIfMissing(n);
    }
  }

  /**
   * The source has read these values after a later change, so they may not fit the rest of the row. The target keeps
   * its own, unless a function has replaced them.
   */
  #omitNewer(checksums: Readonly<Record<string, unknown>>): void {
    const { after } = this;
    for (const [name, checksum] of Object.entries(checksums)) {
      const n = this.names.indexOf(name);
      if (n < 0 || after[2 * n]! <= sqlNull) continue;
      const json = this.#batch.bytes.subarray(after[2 * n], after[2 * n + 1]);
      if (crc32(json) !== checksum) continue;
      after[2 * n + 1] = 0;
      this.#omitIfMissing(n);
    }
  }

  #omitIfMissing(n: number): void {
    if (this.after[2 * n + 1] !== 0) return;
    this.after[2 * n] = omitted;
    this.hasOmitted = true;
  }

  #readMember(at: number, cells: Cells): boolean {
    if (at >= 0) {
      return this.#readRow(outer.valueStarts[at]!, outer.valueEnds[at]!, cells);
    }
    cells.fill(sqlNull);
    return false;
  }

  /** A `null` keeps its end, so that it differs from a missing field. */
  #readRow(start: number, end: number, cells: Cells): boolean {
    const { view } = this.#batch;
    const labels = this.#labels;
    for (let at = 0; at < cells.length; at++) cells[at] = sqlNull;
    if (!(scanJson(view, start, end, members) & JsonFlag.Object)) return false;
    for (let m = 0, n = 0; m < members.count; m++, n++) {
      const from = members.nameStarts[m]!, to = members.nameEnds[m]!;
      if (n >= labels.length || !isText(view, from, to, labels[n]!)) {
        n = this.#columnNamed(from, to);
        if (n < 0) continue;
      }
      const valueStart = members.valueStarts[m]!;
      const valueEnd = cells[2 * n + 1] = members.valueEnds[m]!;
      const isNull = valueEnd - valueStart === 4 &&
        view.getInt32(valueStart) === nullWord;
      cells[2 * n] = isNull ? sqlNull : valueStart;
      if (!isNull && this.isJson[n]) this.#addSpaces(cells, n);
    }
    return true;
  }

  #columnNamed(from: number, to: number): number {
    const { bytes, view } = this.#batch;
    const labels = this.#labels;
    for (let n = 0; n < labels.length; n++) {
      if (isText(view, from, to, labels[n]!)) return n;
    }
    const name = JSON.parse(textIn(bytes, from - 1, to + 1));
    const n = this.names.indexOf(name);
    if (n < 0) this.unknownField = name;
    return n;
  }

  /** The white space around a value of the type `json` belongs to it. */
  #addSpaces(cells: Cells, n: number): void {
    const { bytes } = this.#batch;
    while (bytes[cells[2 * n]! - 1]! <= 0x20) cells[2 * n]!--;
    while (bytes[cells[2 * n + 1]!]! <= 0x20) cells[2 * n + 1]!++;
  }

  #valueAt(at: number): unknown {
    if (at < 0) return undefined;
    const { valueStarts, valueEnds } = outer;
    return JSON.parse(
      textIn(this.#batch.bytes, valueStarts[at]!, valueEnds[at]!),
    );
  }

  #columnsAt(at: number): readonly number[] {
    const names = this.#valueAt(at);
    return Array.isArray(names)
      ? names.map((name) => this.names.indexOf(name)).filter((n) => n >= 0)
      : [];
  }

  #requireKey(cells: Cells): void {
    for (let k = 0; k < this.key.length; k++) {
      const n = this.key[k]!;
      if (cells[2 * n]! > 0) continue;
      throw new MalformedChange(
        `it has no value for the key column ${JSON.stringify(this.names[n])}`,
      );
    }
  }
}

/** The source does not know the types of fields that a function adds, so they become columns of text. */
export function withFields(
  table: SourceTable,
  names: readonly string[],
): SourceTable {
  const added = names.map((name): SourceColumn => [name, "text"]);
  return { ...table, columns: [...table.columns, ...added] };
}

/** True if the rows that start at these entries have the same texts in their keys. */
export function hasSameKey(
  view: DataView,
  key: readonly number[],
  a: Cells,
  aAt: number,
  b: Cells,
  bAt: number,
): boolean {
  for (let k = 0; k < key.length; k++) {
    const n = 2 * key[k]!;
    const aStart = a[aAt + n]!, bStart = b[bAt + n]!;
    const size = a[aAt + n + 1]! - aStart;
    if (size !== b[bAt + n + 1]! - bStart) return false;
    for (let i = 0; i < size; i++) {
      if (view.getUint8(aStart + i) !== view.getUint8(bStart + i)) return false;
    }
  }
  return true;
}

/** A name as JSON has it, without its quotes. */
function labelOf(name: string): DataView {
  return viewOf(encoder.encode(JSON.stringify(name).slice(1, -1)));
}

function memberNamed(view: DataView, label: DataView): number {
  let at = outer.count - 1;
  while (
    at >= 0 && !isText(view, outer.nameStarts[at]!, outer.nameEnds[at]!, label)
  ) at--;
  return at;
}
