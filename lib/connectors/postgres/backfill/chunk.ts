/**
 * The rows of one step, as the server sent them. They wait for their marker in the stream, and the
 * changes that pass meanwhile correct them. So each row is exact at the position of the marker.
 */
import { Buffer } from "node:buffer";
import { BlockCells } from "../../../core/records/blocks/block.ts";
import { ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";
import type { Key } from "../../shared/mirror/backfill/progress.ts";
import { type Column, notSent, sqlNull, type Tuple } from "../wire/pgoutput.ts";

/** The rows of an answer. Each is a line of COPY, or else has its number of values, and each value with its length. */
export interface Rows {
  readonly view: DataView;
  readonly starts: readonly number[];
  readonly areLines: boolean;
}

interface Part extends Omit<Rows, "areLines"> {
  /** The number of its first row in the chunk. */
  readonly first: number;
  readonly cells: BlockCells | undefined;
}

/** The columns of a table, and those of its key in the order of the index. */
export interface Layout {
  readonly columns: readonly Column[];
  readonly key: readonly Column[];
}

export class Chunk {
  /** The values of the row that `read` has found. */
  readonly row: Tuple;
  readonly #parts: readonly Part[];
  readonly #layout: Layout;
  readonly #dropped: Uint8Array;
  readonly #merged = new Map<number, DataView>();
  /** A hash table of the rows' numbers plus one. The first change of the table builds it. */
  #index: Int32Array | undefined;
  /** The values of the line that was read last. */
  #values: ByteWriter | undefined;

  /** A row can have one more value than the table has columns. It is NULL if the row is absent. */
  constructor(answers: readonly Rows[], layout: Layout) {
    let count = 0;
    this.#parts = answers.map(({ view, starts, areLines }) => {
      const bytes = new Uint8Array(view.buffer, view.byteOffset);
      const cells = areLines
        ? new BlockCells({ bytes, borders: starts })
        : undefined;
      count += starts.length;
      return { view, starts, cells, first: count - starts.length };
    });
    this.#layout = layout;
    this.#dropped = new Uint8Array(count);
    this.row = new Int32Array(layout.columns.length + 1);
  }

  get count(): number {
    return this.#dropped.length;
  }

  /** True if the table has no row with the key of `row`. */
  get isAbsent(): boolean {
    return this.row[this.row.length - 1] === sqlNull;
  }

  get hasLines(): boolean {
    return this.#parts.some(({ cells }) => cells);
  }

  /** Fills `row`, and returns the bytes that it refers to, until the next call. Undefined if the row was dropped. */
  read(i: number): DataView | undefined {
    if (this.#dropped[i]) return undefined;
    const merged = this.#merged.size > 0 ? this.#merged.get(i) : undefined;
    const part = this.#partOf(i), { row } = this;
    if (part.cells && !merged) {
      return this.#readLine(part.cells, i - part.first);
    }
    const view = merged ?? part.view;
    let at = merged ? 0 : part.starts[i - part.first]!;
    const count = view.getUint16(at);
    at += 2;
    row[row.length - 1] = notSent;
    for (let n = 0; n < count; n++) {
      const size = view.getInt32(at);
      row[n] = size < 0 ? sqlNull : at;
      at += size < 0 ? 4 : 4 + size;
    }
    return view;
  }

  /** Moves the line of a row to `out`. False if a change has met the row, or if it has more than `bytesMax`. */
  takeLine(i: number, out: ByteWriter, bytesMax: number): boolean {
    const { view, starts, first, cells } = this.#partOf(i);
    // The length of a frame precedes its body, and counts itself.
    const start = starts[i - first]!, size = view.getInt32(start - 4) - 4;
    if (!cells || size > bytesMax || this.#dropped[i]) return false;
    if (this.#merged.size > 0 && this.#merged.has(i)) return false;
    out.range(view, start, start + size);
    this.#dropped[i] = 1;
    return true;
  }

  /** Must be asked before any change. */
  lastKey(): Key | undefined {
    const view = this.count > 0 && this.read(this.count - 1);
    return view ? keyOf(view, this.#layout.key, this.row) : undefined;
  }

  /** Removes the row with the key of `tuple`: the stream has its whole fate. */
  drop(view: DataView, { key }: Layout, tuple: Tuple): void {
    for (let i; (i = this.#find(view, key, tuple)) >= 0;) this.#dropped[i] = 1;
  }

  /** Applies an update that lacks large values. A target cannot make a row of it. */
  merge(view: DataView, layout: Layout, tuple: Tuple): void {
    const i = this.#find(view, layout.key, tuple);
    if (i < 0) return;
    const old = this.read(i)!;
    if (this.isAbsent) return this.drop(view, layout, tuple);
    const out = new ByteWriter();
    out.byte(layout.columns.length >> 8).byte(layout.columns.length);
    layout.columns.forEach(({ index }, n) => {
      const isSent = tuple[index] !== notSent;
      const from = isSent ? view : old;
      const at = isSent ? tuple[index]! : this.row[n]!;
      if (at === sqlNull) out.raw(nullValue);
      else out.range(from, at, at + 4 + from.getInt32(at));
    });
    this.#merged.set(i, viewOf(out.written));
  }

  clear(): void {
    this.#dropped.fill(1);
  }

  #partOf(i: number): Part {
    let n = this.#parts.length - 1;
    while (this.#parts[n]!.first > i) n--;
    return this.#parts[n]!;
  }

  #readLine(cells: BlockCells, line: number): DataView {
    const { row } = this, values = this.#values ??= new ByteWriter();
    cells.moveTo(line);
    // No value starts at `notSent`.
    values.length = 1;
    for (let n = 0; n < row.length - 1; n++) {
      row[n] = cells.next() ? values.length : sqlNull;
      if (row[n] === sqlNull) continue;
      values.reserve(4);
      values.view.setInt32(values.length, cells.end - cells.start);
      values.length += 4;
      values.range(cells.view, cells.start, cells.end);
    }
    row[row.length - 1] = notSent;
    return values.view;
  }

  #find(view: DataView, key: readonly Column[], tuple: Tuple): number {
    const index = this.#index ??= this.#buildIndex();
    const mask = index.length - 1;
    for (let at = hashOf(view, key, tuple); index[at &= mask]; at++) {
      const i = index[at]! - 1, own = this.read(i);
      if (own && isSameKey(view, key, tuple, own, this.#layout.key, this.row)) {
        return i;
      }
    }
    return -1;
  }

  #buildIndex(): Int32Array {
    const index = new Int32Array(2 ** (33 - Math.clz32(this.count)));
    const mask = index.length - 1;
    for (let i = 0; i < this.count; i++) {
      const view = this.read(i);
      if (!view) continue;
      let at = hashOf(view, this.#layout.key, this.row);
      while (index[at &= mask]) at++;
      index[at] = i + 1;
    }
    return index;
  }
}

const nullValue = Uint8Array.of(255, 255, 255, 255);

export function keyOf(
  view: DataView,
  key: readonly Column[],
  tuple: Tuple,
): Key {
  return key.map(({ index }) => {
    const at = tuple[index]!;
    return Buffer.from(view.buffer, view.byteOffset + at + 4, view.getInt32(at))
      .toString("latin1");
  });
}

/** Both rows must have all values of their key. */
export function isSameKey(
  a: DataView,
  aKey: readonly Column[],
  aRow: Tuple,
  b: DataView,
  bKey: readonly Column[],
  bRow: Tuple,
): boolean {
  for (let n = 0; n < aKey.length; n++) {
    const aAt = aRow[aKey[n]!.index]!, bAt = bRow[bKey[n]!.index]!;
    // The lengths are compared first, as the first four bytes.
    for (let i = 0, size = 4 + a.getInt32(aAt); i < size; i++) {
      if (a.getUint8(aAt + i) !== b.getUint8(bAt + i)) return false;
    }
  }
  return true;
}

/** FNV-1a. */
function hashOf(view: DataView, key: readonly Column[], tuple: Tuple): number {
  let hash = 0x811c9dc5 | 0;
  for (let n = 0; n < key.length; n++) {
    const start = tuple[key[n]!.index]!;
    for (let at = start + 3; at < start + 4 + view.getInt32(start); at++) {
      hash = Math.imul(hash ^ view.getUint8(at), 0x01000193);
    }
  }
  return hash ^ hash >>> 15;
}

export function bytesOf(key: readonly string[]): Key {
  return key.map((text) => Buffer.from(text).toString("latin1"));
}
