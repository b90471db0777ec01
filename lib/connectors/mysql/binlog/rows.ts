/** Finds the values in an event of rows. It allocates nothing for a row, and converts no value. */
import { sameRange } from "../../../base/same_bytes.ts";
import { viewOf } from "../../../core/records/byte_writer.ts";
import { Bytes, DamagedBinlog, hasBit, littleEndian } from "./bytes.ts";
import { type TableMap, Type } from "./table_map.ts";

export type RowOperation = "insert" | "update" | "delete";

/** For column `n`, entry `2 * n` is the start of its value or `sqlNull`, and the next entry is its end. */
export type Cells = Int32Array;
export const sqlNull = -1;

export interface RowsLayout {
  readonly op: RowOperation;
  /** The numbers of the columns in each image of a row. Undefined stands for all. */
  readonly first: readonly number[] | undefined;
  readonly second: readonly number[] | undefined;
  /** True if the new row can have edits in place of JSON values. */
  readonly mayEdit: boolean;
  /** False with `foreign_key_checks = 0`, which also turns cascades off. */
  readonly checksKeys: boolean;
}

export class Rows {
  readonly kind = "rows";
  readonly table: TableMap;
  readonly #layout: RowsLayout;
  readonly #input: Bytes;
  /** The columns of the last new row whose values are edits. */
  edited: readonly number[] | undefined;

  constructor(table: TableMap, layout: RowsLayout, input: Bytes) {
    this.table = table;
    this.#layout = layout;
    this.#input = input;
  }

  get op(): RowOperation {
    return this.#layout.op;
  }

  /** False if the session has logged only some columns. */
  get isWhole(): boolean {
    return !this.#layout.first && !this.#layout.second;
  }

  get checksKeys(): boolean {
    return this.#layout.checksKeys;
  }

  get view(): DataView {
    return this.#input.view;
  }

  get byteLength(): number {
    return this.#input.end - this.#input.at;
  }

  /** The unread rows, in memory of their own. */
  copy(): Rows {
    const { view, at, end } = this.#input;
    const bytes = new Bytes(view, at, end).take().slice();
    return new Rows(this.table, this.#layout, new Bytes(viewOf(bytes)));
  }

  /** The cells of the old rows that `next` has not reached yet. */
  *ahead(): Generator<Cells> {
    const { view, at, end } = this.#input, size = 2 * this.table.columns.length;
    const rest = new Rows(this.table, this.#layout, new Bytes(view, at, end));
    for (let row; rest.next(row = new Int32Array(size), row);) yield row;
  }

  /** Fills the cells that the operation has. Returns false after the last row. */
  next(before: Cells, after: Cells): boolean {
    const input = this.#input, start = input.at;
    if (start === input.end) return false;
    const { op, first, second, mayEdit } = this.#layout;
    this.#readImage(op === "insert" ? after : before, first);
    if (op === "update") {
      if (mayEdit) this.#readEdited();
      this.#readImage(after, second);
    }
    // An insert of nothing but defaults can have no bytes, but then nothing follows.
    if (input.at === start) throw new DamagedBinlog("a row has no columns");
    return true;
  }

  #readEdited(): void {
    const input = this.#input;
    this.edited = undefined;
    if ((input.packed() & 1) === 0) return;
    const json = this.table.columns
      .flatMap(({ type }, n) => type === Type.Json ? n : []);
    const bits = input.skip(json.length + 7 >> 3);
    this.edited = json.filter((_, n) => hasBit(input.view, bits, n));
  }

  #readImage(cells: Cells, present: readonly number[] | undefined): void {
    const input = this.#input, { view } = input, { columns } = this.table;
    const count = (present ?? columns).length;
    const nulls = input.skip(count + 7 >> 3);
    for (let i = 0; i < count; i++) {
      const n = present ? present[i]! : i;
      if (hasBit(view, nulls, i)) cells[2 * n] = sqlNull;
      else {
        const { size, prefix } = columns[n]!;
        cells[2 * n] = input.skip(
          size || littleEndian(view, input.skip(prefix), prefix),
        );
        cells[2 * n + 1] = input.at;
      }
    }
  }
}

/** Reads the bitmap of the columns that an image has. */
export function readPresent(
  input: Bytes,
  count: number,
): readonly number[] | undefined {
  const { view } = input, at = input.skip(count + 7 >> 3);
  let n = 0;
  while (n < count && hasBit(view, at, n)) n++;
  return n === count
    ? undefined
    : [...Array(count).keys()].filter((n) => hasBit(view, at, n));
}

/** True if one of the columns has a value in both rows, and the values differ. */
export function hasChanged(
  view: DataView,
  columns: readonly { readonly index: number }[],
  before: Cells,
  after: Cells,
): boolean {
  for (let i = 0; i < columns.length; i++) {
    const n = 2 * columns[i]!.index, old = before[n]!, at = after[n]!;
    if (old === sqlNull || at === sqlNull) continue;
    const size = after[n + 1]! - at;
    if (
      size !== before[n + 1]! - old || !sameRange(view, old, view, at, size)
    ) return true;
  }
  return false;
}
