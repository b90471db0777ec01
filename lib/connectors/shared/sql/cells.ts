/**
 * Holds the value of each column in each record of a batch. A value is a range of JSON text, usually in
 * the payload itself.
 */
import type { BatchView } from "../../../core/records/batch_view.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { fieldJson } from "../../../core/records/field.ts";
import { JsonFlag } from "../../../core/records/json/json_scan.ts";
import type { Column, Table } from "./table.ts";

export const char = {
  quote: 34,
  array: 91,
  backslash: 92,
  n: 110,
  object: 123,
};

export class Cells {
  /** For each record, the bits of `JsonFlag`. */
  readonly flags: Uint8Array;
  /** The number of values that were set. */
  count = 0;
  /** The records that delete their row. Undefined if there is none. */
  deletes: Set<number> | undefined;
  /** The key under which the table has the row, for each record that changes it. Undefined if there is none. */
  oldKeys: Cells | undefined;
  readonly #table: Table;
  readonly batch: BatchView;
  /** The JSON of values that are not copied from a payload. All can use the null at its start. */
  readonly made: ByteWriter = new ByteWriter().text("null");
  /**
   * For each column and record, the start and the end of the value. The end is 0 for a missing
   * value, and negative for a value in `made`.
   */
  readonly ranges: Int32Array;

  constructor(batch: BatchView, table: Table) {
    this.#table = table;
    this.batch = batch;
    this.ranges = new Int32Array(2 * batch.count * table.columns.length);
    this.flags = new Uint8Array(batch.count);
  }

  /** Frees the memory at once. Cells that have waited for a server would stay until a full collection. */
  free(): void {
    (this.ranges.buffer as ArrayBuffer).transfer(0);
    this.made.free();
    this.oldKeys?.free();
  }

  /** Sets a value that is a range of the batch. */
  set(column: Column, i: number, start: number, end: number): void {
    const cell = this.cell(column, i);
    this.ranges[cell] = start;
    this.ranges[cell + 1] = end;
    this.count++;
  }

  setJson(column: Column, i: number, json: string): void {
    const start = this.made.length;
    if (json.includes("\\")) this.flags[i]! |= JsonFlag.Escapes;
    this.set(column, i, start, -this.made.text(json).length);
  }

  /** An identity column takes no null, so the server chooses its value. */
  setNull(column: Column, i: number): void {
    if (!column.isIdentity) this.set(column, i, 0, -"null".length);
  }

  /** A null of JSON has the same bytes as NULL. Only NULL and a missing value have the start 0. */
  setJsonNull(column: Column, i: number): void {
    this.setJson(column, i, "null");
  }

  has(column: Column, i: number): boolean {
    return this.ranges[this.cell(column, i) + 1] !== 0;
  }

  /** True if record `i` changes the key of its row. */
  moves(i: number): boolean {
    return this.oldKeys?.has(this.#table.keyColumns[0]!, i) ?? false;
  }

  /** The first byte of the JSON of a value, or 0 if it is missing. */
  firstByte(column: Column, i: number): number {
    const cell = this.cell(column, i);
    const end = this.ranges[cell + 1]!;
    if (end === 0) return 0;
    return (end < 0 ? this.made : this.batch).bytes[this.ranges[cell]!]!;
  }

  /** Undefined if the value is missing. */
  value(column: Column, i: number): unknown {
    const cell = this.cell(column, i), end = this.ranges[cell + 1]!;
    if (end === 0) return undefined;
    const json = end < 0 ? this.made : this.batch;
    return fieldJson(json, this.ranges[cell]!, Math.abs(end));
  }

  /** The place of a value in `ranges`. */
  cell({ index }: Column, i: number): number {
    return 2 * (index * this.batch.count + i);
  }

  /**
   * Splits rows into statements, which have one list of columns. With `keysOnce`, none updates a row twice.
   * Only the first record of a statement `moves`. With `joinsMoves` too, several first ones can, if they share no key.
   */
  runs(
    indexes: readonly number[],
    keysOnce: boolean,
    joinsMoves = false,
  ): (readonly number[])[] {
    const { columns, keyColumns, onConflict } = this.#table;
    const updates = onConflict === "update";
    // In other columns a missing value is the same as null.
    const shape = columns.filter(({ hasDefault }) => updates || hasDefault);
    if (shape.length === 0) return indexes.length > 0 ? [indexes] : [];
    const splits = updates && keysOnce;
    const hashes = new Set<number>();
    const runs: number[][] = [];
    let run: number[] | undefined;
    for (const i of indexes) {
      const hash = splits ? this.#hash(keyColumns, i) : 0;
      const moves = this.moves(i);
      const oldHash = moves ? this.oldKeys!.#hash(keyColumns, i) : 0;
      if (
        !run || hashes.has(hash) ||
        moves &&
          (!joinsMoves || !this.moves(run.at(-1)!) || hashes.has(oldHash)) ||
        !this.#areAlike(shape, run[0]!, i)
      ) {
        runs.push(run = []);
        hashes.clear();
      }
      run.push(i);
      if (splits) hashes.add(hash);
      if (moves && joinsMoves) hashes.add(oldHash);
    }
    return runs;
  }

  /** The columns for which one of these records has a value. */
  given<C extends Column>(columns: readonly C[], run: readonly number[]): C[] {
    return columns.filter((column) => run.some((i) => this.has(column, i)));
  }

  #areAlike(columns: readonly Column[], a: number, b: number): boolean {
    if (this.deletes?.has(a) !== this.deletes?.has(b)) return false;
    for (const column of columns) {
      if (this.has(column, a) !== this.has(column, b)) return false;
    }
    return true;
  }

  /** If two keys have the same hash, they only cost one more statement. */
  #hash(columns: readonly Column[], i: number): number {
    let hash = 0;
    for (const column of columns) {
      const cell = this.cell(column, i);
      const end = this.ranges[cell + 1]!;
      const { view } = end < 0 ? this.made : this.batch;
      hash = hashOf(view, this.ranges[cell]!, Math.abs(end), hash + 1);
    }
    return hash;
  }
}

function hashOf(
  view: DataView,
  start: number,
  end: number,
  hash: number,
): number {
  for (let at = start; at < end; at++) {
    hash = Math.imul(hash ^ view.getUint8(at), 0x01000193);
  }
  return hash;
}

export function hasEscape(view: DataView, at: number, end: number): boolean {
  while (at < end && view.getUint8(at) !== char.backslash) at++;
  return at < end;
}
