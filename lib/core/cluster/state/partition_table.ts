/**
 * Fixed-size rows for the partitions of one source, in little memory. A row is a partition and a
 * fixed number of 32-bit words. Rows are sorted and stored in pages of typed arrays, so a million
 * rows are 16,000 objects, not a million. A copy shares all pages, and the first write to a shared
 * page copies it. Each page has the epoch of the table that can write to it without a copy.
 */
import { invariant } from "../../../base/invariant.ts";
import type { OrderedTable } from "./ordered_table.ts";

/** Layout of a page: the number of its rows, the epoch of its owner, then the rows. */
const countAt = 0;
const epochAt = 1;
const rowsAt = 2;
const rowsMax = 128;
const rowsAtFirst = 4;

/** Selects at most `count` partitions, from `first` on. */
export interface PartitionRange {
  readonly first: number;
  readonly count: number;
}

export const allPartitions: PartitionRange = { first: 0, count: Infinity };

/** Rows by partition. */
export class PartitionTable {
  /** The epoch of all writes. Each snapshot begins a new epoch. */
  readonly epoch: number;
  /** Words of a row, including its partition. */
  readonly #stride: number;
  readonly #pages: Uint32Array[];
  #size = 0;
  /** Position of the row that `#find` found, or the position to insert it. */
  #page = 0;
  #at = rowsAt;

  /** `words` is the number of words in a row, without its partition. */
  constructor(words: number, epoch: number, copied?: PartitionTable) {
    this.epoch = epoch;
    this.#stride = words + 1;
    this.#pages = copied ? copied.#pages.slice() : [];
    this.#size = copied ? copied.#size : 0;
  }

  /** Number of rows. */
  get size(): number {
    return this.#size;
  }

  /** Copies the table for writes in `epoch`. After that, this table must not be written to. */
  fork(epoch: number): PartitionTable {
    invariant(epoch !== this.epoch, "fork() into the same epoch");
    return new PartitionTable(this.#stride - 1, epoch, this);
  }

  /** Copies the words of a partition into `into`. Returns false if the partition has no row. */
  get(partition: number, into: Uint32Array): boolean {
    if (!this.#find(partition)) return false;
    this.#copyWords(this.#pages[this.#page]!, this.#at, into);
    return true;
  }

  /** Inserts or replaces the words of a partition. */
  set(partition: number, words: Uint32Array): void {
    if (!this.#find(partition)) this.#makeRoom();
    const page = this.#writable(0);
    page[this.#at] = partition;
    for (let i = 1; i < this.#stride; i++) page[this.#at + i] = words[i - 1]!;
  }

  /** Deletes the row of a partition, if any. */
  delete(partition: number): void {
    if (!this.#find(partition)) return;
    this.#size--;
    const page = this.#writable(0);
    const end = rowsAt + page[countAt]! * this.#stride;
    page.copyWithin(this.#at, this.#at + this.#stride, end);
    if (--page[countAt]! === 0) this.#pages.splice(this.#page, 1);
  }

  /** The partitions from `first` on, in rising order. `into` has the words of each until the next step. */
  *walk(into: Uint32Array, first = 0): Generator<number> {
    this.#find(first);
    for (let index = this.#page; index < this.#pages.length; index++) {
      const page = this.#pages[index]!;
      const end = rowsAt + page[countAt]! * this.#stride;
      for (let at = rowsAt; at < end; at += this.#stride) {
        if (page[at]! < first) continue;
        this.#copyWords(page, at, into);
        yield page[at]!;
      }
    }
  }

  #copyWords(page: Uint32Array, at: number, into: Uint32Array): void {
    for (let i = 1; i < this.#stride; i++) into[i - 1] = page[at + i]!;
  }

  /** Returns true if the partition has a row. Always sets `#page` and `#at`. */
  #find(partition: number): boolean {
    const pages = this.#pages;
    let low = 0;
    let high = pages.length;
    // Finds the last page that starts at or before the partition.
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if (pages[middle]![rowsAt]! <= partition) low = middle;
      else high = middle;
    }
    this.#page = low;
    const page = pages[low];
    if (!page) return false;
    let from = 0;
    let to = page[countAt]!;
    while (from < to) {
      const middle = (from + to) >>> 1;
      if (page[rowsAt + middle * this.#stride]! < partition) from = middle + 1;
      else to = middle;
    }
    this.#at = rowsAt + from * this.#stride;
    return from < page[countAt]! && page[this.#at] === partition;
  }

  /** Inserts an empty row at the position found. */
  #makeRoom(): void {
    this.#size++;
    if (this.#pages.length === 0) {
      this.#addPage(0, this.#newPage(rowsAtFirst));
    } else if (this.#pages[this.#page]![countAt] === rowsMax) {
      this.#split();
    }
    const page = this.#writable(1);
    const end = rowsAt + page[countAt]! * this.#stride;
    page.copyWithin(this.#at + this.#stride, this.#at, end);
    page[countAt]!++;
  }

  /**
   * Splits a full page. If rows arrive in rising order, the page stays full and a new one begins.
   */
  #split(): void {
    const full = this.#pages[this.#page]!;
    const end = rowsAt + rowsMax * this.#stride;
    if (this.#at === end && this.#page === this.#pages.length - 1) {
      this.#addPage(++this.#page, this.#newPage(rowsAtFirst));
      this.#at = rowsAt;
      return;
    }
    const half = rowsMax / 2;
    const middle = rowsAt + half * this.#stride;
    const upper = this.#newPage(rowsMax);
    upper.set(full.subarray(middle, end), rowsAt);
    upper[countAt] = half;
    this.#writable(0)[countAt] = half;
    this.#addPage(this.#page + 1, upper);
    if (this.#at > middle) {
      this.#page++;
      this.#at -= middle - rowsAt;
    }
  }

  /** The page found, copied if this table does not own it or if `more` rows do not fit. */
  #writable(more: number): Uint32Array {
    const page = this.#pages[this.#page]!;
    const needed = rowsAt + (page[countAt]! + more) * this.#stride;
    if (page[epochAt] === this.epoch && needed <= page.length) return page;
    const rows = needed > page.length
      ? Math.min(rowsMax, page[countAt]! * 2)
      : (page.length - rowsAt) / this.#stride;
    const own = this.#newPage(rows);
    own.set(page.subarray(rowsAt), rowsAt);
    own[countAt] = page[countAt]!;
    this.#pages[this.#page] = own;
    return own;
  }

  #newPage(rows: number): Uint32Array {
    const page = new Uint32Array(rowsAt + rows * this.#stride);
    page[epochAt] = this.epoch;
    return page;
  }

  #addPage(index: number, page: Uint32Array): void {
    this.#pages.splice(index, 0, page);
  }
}

/** Returns the table of a key to write to. `table` is the current one, which is copied if a snapshot still uses it. */
export function writableTable(
  tables: OrderedTable<PartitionTable>,
  key: string,
  table: PartitionTable | undefined,
  words: number,
  epoch: number,
): PartitionTable {
  if (table?.epoch === epoch) return table;
  const own = table?.fork(epoch) ?? new PartitionTable(words, epoch);
  tables.set(key, own);
  return own;
}
