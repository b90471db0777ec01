/**
 * The updates of one batch that lack large values, and their records with the values that a query has found.
 *
 *   the row is now           the record gets            and the target is right, because
 *   as the update left it    the values                 the source has this very row
 *   different                the values, and "newer"    a later change follows
 *   gone, or has a new key   nothing                    a later change follows
 */
import { crc32 } from "node:zlib";
import { sameRange } from "../../../base/same_bytes.ts";
import type { BatchBuilder } from "../../../core/records/batch_builder.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import type { Key } from "../../shared/mirror/backfill/progress.ts";
import { writeAfter } from "./change_records.ts";
import { writeCell } from "./row_json.ts";
import { type Column, notSent, sqlNull, type Tuple } from "../wire/pgoutput.ts";
import { keyOf } from "../backfill/chunk.ts";
import {
  type DescribedTable,
  writeJsonNulls,
} from "../backfill/described_table.ts";

export type UpdatedTable = Pick<
  DescribedTable,
  "columns" | "key" | "written" | "json"
>;

export interface PartialUpdate<T extends UpdatedTable> {
  /** Of its record in the batch. */
  readonly index: number;
  readonly table: T;
  readonly key: Key;
  readonly row: Tuple;
  /** The bytes of the payload before the value of `after`. */
  readonly head: Uint8Array;
}

/** A row as the table has it now, with an entry for each column of the update's table. */
export interface PresentRow {
  readonly view: DataView;
  readonly cells: readonly number[];
}

export class PartialUpdates<T extends UpdatedTable> {
  readonly all: PartialUpdate<T>[] = [];
  /** The stream reuses its memory. No value starts at `notSent`. */
  readonly #values = new ByteWriter().byte(0);
  readonly #scratch = new ByteWriter();

  /** Takes the open record of the batch. Its payload ends with the bytes of `writeAfter`. */
  add(
    { count, payload, borders }: BatchBuilder,
    view: DataView,
    table: T,
    after: Tuple,
  ): void {
    this.#scratch.length = 0;
    writeAfter(this.#scratch, view, table.written, after);
    const headEnd = payload.length - this.#scratch.length;
    const row = new Int32Array(after.length);
    for (const { index } of table.columns) {
      row[index] = this.#keep(view, after[index]!);
    }
    this.all.push({
      index: count,
      table,
      key: keyOf(view, table.key, after),
      row,
      head: payload.bytes.slice(borders[4 * count + 2], headEnd),
    });
  }

  payloadOf(update: PartialUpdate<T>, { view, cells }: PresentRow): Uint8Array {
    const { table, row, head } = update;
    const values = this.#values;
    const keptBytes = values.length;
    const filled: Column[] = [];
    let hasChanged = false;
    for (const [n, column] of table.written.entries()) {
      const sent = row[column.index]!, present = cells[n]!;
      if (present === notSent) continue;
      if (sent !== notSent) {
        hasChanged ||= !isSameValue(values.view, sent, view, present);
      } else if (present === sqlNull) hasChanged = true;
      else {
        row[column.index] = this.#keep(view, present);
        filled.push(column);
      }
    }
    const newer = hasChanged
      ? filled.map((it) => [it.name, this.#checksum(it, row)])
      : [];
    const out = this.#scratch;
    out.length = 0;
    writeAfter(out.raw(head), values.view, table.written, row);
    writeJsonNulls(out, values.view, table, row);
    if (newer.length > 0) {
      out.length -= "}".length;
      out.text(`,"newer":${JSON.stringify(Object.fromEntries(newer))}}`);
    }
    values.length = keptBytes;
    return out.written.slice();
  }

  #checksum({ type, index }: Column, row: Tuple): number {
    this.#scratch.length = 0;
    writeCell(this.#scratch, type, this.#values.view, row[index]!);
    return crc32(this.#scratch.written);
  }

  /** Copies the value of an entry of a tuple, and returns its new entry. */
  #keep(view: DataView, at: number): number {
    if (at === notSent || at === sqlNull) return at;
    const start = this.#values.length;
    this.#values.range(view, at, at + 4 + view.getInt32(at));
    return start;
  }
}

function isSameValue(
  a: DataView,
  aAt: number,
  b: DataView,
  bAt: number,
): boolean {
  if (aAt === sqlNull || bAt === sqlNull) return aAt === bAt;
  const size = a.getInt32(aAt);
  return size === b.getInt32(bAt) && sameRange(a, aAt + 4, b, bAt + 4, size);
}
