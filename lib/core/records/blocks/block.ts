/**
 * Many rows of one table, as the lines of COPY's text format. A block stands for the records of its rows, and
 * `block_records.ts` makes them for whoever needs one.
 *
 *   columns   id: number, paid: boolean, note: text
 *   lines     7 TAB t TAB a\nb LF          8 TAB f TAB \N LF
 *   records   {"id":7,"paid":true,"note":"a\nb"}   {"id":8,"paid":false,"note":null}
 *
 * The lines are UTF-8 without a zero byte. `\N` is NULL. A backslash, a tab, a line feed and a carriage return always
 * have an escape, and `\b`, `\f` and `\v` may occur. There is no other escape.
 *
 * Rows that are JSON already stay JSON, because cells would lose their spelling and their missing fields. Such a
 * block of payloads has no columns. Each of its lines is valid JSON, without escapes of COPY and without a line feed.
 */
import { ByteWriter, viewOf } from "../byte_writer.ts";
import type { CellForm } from "../cell_json.ts";

/** `lib/connectors/shared/column_types/block_types.ts` adds the type. */
export interface BlockColumn {
  readonly name: string;
  readonly form: CellForm;
}

/** What the records of a block have in common. It travels as JSON. */
export interface BlockShape {
  /** Empty in a block of payloads. */
  readonly columns: readonly BlockColumn[];
  /** An idempotency key is this text, and then the first `keyNumbers` numbers of its row with ":" between them. */
  readonly keyStart: string;
  /** @default 1 */
  readonly keyNumbers?: number;
  readonly recordType?: string;
  readonly metadata?: Readonly<Record<string, string>>;
  /** The name of a last metadata entry. It has one more number of the row. */
  readonly numbered?: string;
  readonly eventTime?: { readonly seconds: number; readonly nanos: number };
  /** The indexes of the columns that are the record's key, as a JSON object. */
  readonly key?: readonly number[];
  /** The texts before and after the row in a payload. */
  readonly around?: readonly [before: string, after: string];
}

export function hasPayloads({ columns }: BlockShape): boolean {
  return columns.length === 0;
}

/** The number of numbers that each row has. */
export function widthOf({ keyNumbers = 1, numbered }: BlockShape): number {
  return keyNumbers + (numbered === undefined ? 0 : 1);
}

export class Block {
  /** Is the same object for the blocks that follow each other with an equal shape, so it can be the key of a cache. */
  readonly shape: BlockShape;
  /** The buffer that `borders` refers to. */
  readonly bytes: Uint8Array;
  /** The start of each line, and the end of the last. */
  readonly borders: Uint32Array;
  /** `widthOf(shape)` integers for each row. */
  readonly numbers: Float64Array;
  readonly count: number;

  constructor(
    shape: BlockShape,
    bytes: Uint8Array,
    borders: Uint32Array,
    numbers: Float64Array,
  ) {
    this.shape = shape;
    this.bytes = bytes;
    this.borders = borders;
    this.numbers = numbers;
    this.count = borders.length - 1;
  }

  /** The data of a COPY of these rows. It is not copied. */
  get lines(): Uint8Array {
    return this.bytes.subarray(this.borders[0], this.borders[this.count]);
  }

  /** The rows from `from` to before `to`. They share the memory of the block. */
  slice(from: number, to: number): Block {
    const { shape, bytes, borders, numbers, count } = this;
    const width = widthOf(shape), end = Math.min(to, count);
    return new Block(
      shape,
      bytes,
      borders.subarray(from, end + 1),
      numbers.subarray(from * width, end * width),
    );
  }
}

/** A source appends a line with its line feed to `lines`, and calls `end`. */
export class BlockBuilder {
  readonly lines: ByteWriter = new ByteWriter();
  count = 0;
  #borders = new Uint32Array(1_024);
  #numbers = new Float64Array(3 * 1_024);
  #numberCount = 0;

  /** Ends a row, with as many numbers as its shape wants. */
  end(first: number, second?: number, third?: number): void {
    if (++this.count === this.#borders.length) this.#grow();
    this.#borders[this.count] = this.lines.length;
    const numbers = this.#numbers;
    numbers[this.#numberCount++] = first;
    if (second !== undefined) numbers[this.#numberCount++] = second;
    if (third !== undefined) numbers[this.#numberCount++] = third;
  }

  /** Removes the rows so far, and returns them. The block is valid until the next byte is written. */
  take(shape: BlockShape): Block {
    const block = new Block(
      shape,
      this.lines.bytes,
      this.#borders.subarray(0, this.count + 1),
      this.#numbers.subarray(0, this.#numberCount),
    );
    this.lines.length = this.count = this.#numberCount = 0;
    return block;
  }

  #grow(): void {
    const borders = new Uint32Array(2 * this.#borders.length);
    const numbers = new Float64Array(3 * borders.length);
    borders.set(this.#borders);
    numbers.set(this.#numbers);
    this.#borders = borders;
    this.#numbers = numbers;
  }
}

const tab = 9, backslash = 92;

/** The byte after the backslash for each byte that needs an escape, and the byte for each such letter. */
const letters = new Uint8Array(256), escaped = new Uint8Array(256);
for (const [byte, letter] of [[92, 92], [9, 116], [10, 110], [13, 114]]) {
  letters[byte!] = letter!;
  escaped[letter!] = byte!;
}
escaped[98] = 8, escaped[102] = 12, escaped[118] = 11;

/** Appends the bytes of a value as a cell, without a tab. */
export function writeCellText(
  out: ByteWriter,
  view: DataView,
  start: number,
  end: number,
): void {
  let copied = start;
  for (let at = start; at < end; at++) {
    const letter = letters[view.getUint8(at)]!;
    if (letter === 0) continue;
    out.range(view, copied, at).byte(backslash).byte(letter);
    copied = at + 1;
  }
  out.range(view, copied, end);
}

/** True if none of four bytes is a backslash, or is below 11 as a tab and a line feed are. */
function isPlain(word: number): boolean {
  const borrows = word - 0x0b0b0b0b | (word ^ 0x5c5c5c5c) - 0x01010101;
  return (borrows & ~word & 0x80808080) === 0;
}

/** Reads the cells of a block, one after the other. */
export class BlockCells {
  /** The value of the cell that `next` has read, without escapes. It is valid until the next call. */
  view: DataView;
  start = 0;
  end = 0;
  readonly #lines: DataView;
  readonly #borders: ArrayLike<number>;
  readonly #plain = new ByteWriter();
  /** Four bytes can be read before this position. */
  readonly #lastWord: number;
  #at: number;

  constructor(
    { bytes, borders }: { bytes: Uint8Array; borders: ArrayLike<number> },
  ) {
    this.view = this.#lines = viewOf(bytes);
    this.#borders = borders;
    this.#lastWord = bytes.length - 3;
    this.#at = borders[0]!;
  }

  /** Moves before the first cell of a row. After the last cell of a row, the next row follows by itself. */
  moveTo(row: number): void {
    this.#at = this.#borders[row]!;
  }

  /** Returns false if the cell is NULL. */
  next(): boolean {
    const view = this.#lines, start = this.#at;
    let at = start;
    while (at < this.#lastWord && isPlain(view.getInt32(at, true))) at += 4;
    for (;; at++) {
      const byte = view.getUint8(at);
      if (byte === backslash) return this.#withEscapes(start, at);
      // A tab or a line feed.
      if ((byte - tab) >>> 0 > 1) continue;
      this.view = view;
      this.start = start;
      this.#at = (this.end = at) + 1;
      return true;
    }
  }

  #withEscapes(start: number, first: number): boolean {
    const view = this.#lines, plain = this.#plain;
    if (view.getUint8(first + 1) === 0x4e) {
      this.#at = first + 3;
      return false;
    }
    plain.length = 0;
    let copied = start, at = first;
    for (let byte; ((byte = view.getUint8(at)) - tab) >>> 0 > 1; at++) {
      if (byte !== backslash) continue;
      plain.range(view, copied, at).byte(escaped[view.getUint8(++at)]!);
      copied = at + 1;
    }
    this.end = plain.range(view, copied, at).length;
    this.view = plain.view;
    this.start = 0;
    this.#at = at + 1;
    return true;
  }
}
