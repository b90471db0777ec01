// Pure: no I/O, no clock, no randomness.
/**
 * Reduces the changes of one table to the last state of each key, so that a target can write them as
 * sets. The values stay in the batch.
 */
import {
  type Cells,
  hasSameKey,
  omitted,
  type RowOperation,
  type RowReader,
} from "./rows.ts";

export enum RowState {
  /** The target must not have the key. */
  Deleted,
  /** All values are known. The target may have the key. */
  Whole,
  /** Some values are omitted. They are in the target's row. Without that row nothing is written. */
  Partial,
}

export class NetRows {
  /** The cells of row `r` start at entry `r * width`. */
  cells: Cells;
  readonly width: number;
  readonly states: RowState[] = [];
  readonly #view: DataView;
  readonly #reader: RowReader;
  /** A hash table with the number of each row, counted from 1. It is at most half full. */
  #slots: Int32Array = new Int32Array(16);

  constructor(view: DataView, reader: RowReader) {
    this.#view = view;
    this.#reader = reader;
    this.width = reader.after.length;
    this.cells = new Int32Array(8 * this.width);
  }

  /**
   * Adds the change that the reader has just read. Returns false and adds nothing if it moves a row to
   * a new key, and only the target has some of its values.
   */
  add(op: RowOperation): boolean {
    const { before, after, hasNewKey, hasOmitted } = this.#reader;
    if (op === "delete") {
      this.#put(before, RowState.Deleted);
      return true;
    }
    let state = RowState.Whole;
    if (hasOmitted) {
      const known = this.#slots[this.#slotOf(hasNewKey ? before : after, 0)]! -
        1;
      const old = this.states[known];
      if (hasNewKey && old !== RowState.Whole) return false;
      if (old === RowState.Deleted) return true;
      state = old === undefined ? RowState.Partial : this.#fill(after, known);
    }
    if (hasNewKey) this.#put(before, RowState.Deleted);
    this.#put(after, state);
    return true;
  }

  /** The numbers of the rows that have one of these states. */
  rowsWith(...states: readonly RowState[]): number[] {
    const wanted = states.reduce((bits, state) => bits | 1 << state, 0);
    const rows: number[] = [];
    for (let r = 0; r < this.states.length; r++) {
      if (wanted >> this.states[r]! & 1) rows.push(r);
    }
    return rows;
  }

  /** Takes the omitted values from row `r`, and returns the new state. */
  #fill(row: Cells, r: number): RowState {
    let state = RowState.Whole;
    for (let at = 0; at < row.length; at += 2) {
      if (row[at] !== omitted) continue;
      row[at] = this.cells[r * this.width + at]!;
      row[at + 1] = this.cells[r * this.width + at + 1]!;
      if (row[at] === omitted) state = RowState.Partial;
    }
    return state;
  }

  #put(row: Cells, state: RowState): void {
    const { width, states } = this;
    if (2 * states.length === this.#slots.length) this.#grow();
    const slot = this.#slotOf(row, 0);
    const r = (this.#slots[slot] ||= states.length + 1) - 1;
    states[r] = state;
    const { cells } = this;
    for (let at = 0; at < width; at++) cells[r * width + at] = row[at]!;
  }

  /** The slot that has the key of the row at entry `at`, or else the free slot for it. */
  #slotOf(row: Cells, at: number): number {
    const view = this.#view, slots = this.#slots;
    const { key } = this.#reader;
    let hash = 0x811c9dc5 | 0;
    for (let k = 0; k < key.length; k++) {
      const end = row[at + 2 * key[k]! + 1]!;
      for (let i = row[at + 2 * key[k]!]!; i < end; i++) {
        hash = Math.imul(hash ^ view.getUint8(i), 0x01000193);
      }
    }
    for (let slot = hash ^ hash >>> 15;; slot++) {
      const r = slots[slot &= slots.length - 1]! - 1;
      if (r < 0 || hasSameKey(view, key, row, at, this.cells, r * this.width)) {
        return slot;
      }
    }
  }

  #grow(): void {
    const cells = new Int32Array(4 * this.cells.length);
    cells.set(this.cells);
    this.cells = cells;
    this.#slots = new Int32Array(4 * this.#slots.length);
    for (let r = 0; r < this.states.length; r++) {
      this.#slots[this.#slotOf(cells, r * this.width)] = r + 1;
    }
  }
}
