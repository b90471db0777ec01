/**
 * The rows of one query, as the server sent them. They wait for their marker in the stream, and the
 * changes that pass meanwhile correct them. So each row is exact at the position of the marker.
 */
import { Buffer } from "node:buffer";
import { ByteWriter, viewOf } from "../../../data/byte_writer.ts";
import type { Key } from "../../../mirror/backfill/progress.ts";
import { type Column, notSent, sqlNull, type Tuple } from "../wire/pgoutput.ts";

/** The rows of an answer. Each has its number of values, and then each value with its length. */
export interface Rows {
  readonly view: DataView;
  readonly starts: readonly number[];
}

/** The columns of a table, and those of its key in the order of the index. */
export interface Layout {
  readonly columns: readonly Column[];
  readonly key: readonly Column[];
}

export class Chunk {
  /** The values of the row that `read` has found. */
  readonly row: Tuple;
  readonly #rows: Rows;
  readonly #layout: Layout;
  readonly #dropped: Uint8Array;
  readonly #merged = new Map<number, DataView>();
  /** A hash table of the rows' numbers plus one. The first change of the table builds it. */
  #index: Int32Array | undefined;

  /** A row can have one more value than the table has columns. It is NULL if the row is absent. */
  constructor(rows: Rows, layout: Layout) {
    this.#rows = rows;
    this.#layout = layout;
    this.#dropped = new Uint8Array(rows.starts.length);
    this.row = new Int32Array(layout.columns.length + 1);
  }

  get count(): number {
    return this.#dropped.length;
  }

  /** True if the table has no row with the key of `row`. */
  get isAbsent(): boolean {
    return this.row[this.row.length - 1] === sqlNull;
  }

  /** Fills `row`, and returns the bytes that it refers to. Undefined if the row was dropped. */
  read(i: number): DataView | undefined {
    if (this.#dropped[i]) return undefined;
    const merged = this.#merged.size > 0 ? this.#merged.get(i) : undefined;
    const view = merged ?? this.#rows.view, { row } = this;
    let at = merged ? 0 : this.#rows.starts[i]!;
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
