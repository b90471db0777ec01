/** A list of record indexes. Its memory is reused for each batch. */
import { viewRecordsKept } from "../limits.ts";

/**
 * Records of a view: all, or a list of rising indexes. Selections are shared, so they must not be
 * changed.
 */
export type Selection = "all" | Uint32Array;

/** The empty selection. */
export const noRecords: Uint32Array = new Uint32Array(0);

/** Indexes in the order added. */
export class IndexList {
  #items: Uint32Array = noRecords;
  #count = 0;

  /** Empties the list and reserves space for `capacity` indexes. */
  clear(capacity: number): void {
    this.#count = 0;
    if (this.#items.length < capacity) this.#items = new Uint32Array(capacity);
  }

  add(index: number): void {
    this.#items[this.#count++] = index;
  }

  /** Returns the list as a selection from `records`, which has `total` records. */
  take(records: Selection, total: number): Selection {
    const count = this.#count;
    const items = this.#items;
    // Releases the memory of a very large batch.
    if (items.length > viewRecordsKept) this.#items = noRecords;
    if (count === 0) return noRecords;
    return count === total ? records : items.slice(0, count);
  }
}
