/**
 * The rows of a pass that are read and not yet sent. Each row gets its hash and its idempotency key here.
 * A key depends on the content of its row, so no sink takes another row for a repeat.
 *
 * If the result has got the column `b`, the row {"a":1,"b":null} says nothing new. So its former hash is that of {"a":1}.
 */
import { Code, ConveyorError } from "../../../../base/errors.ts";
import { BatchBuilder } from "../../../../core/records/batch_builder.ts";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import type { JsonNulls } from "../json_nulls.ts";
import type { RowWriter } from "./dialect.ts";
import { queryCursorValueBytesMax } from "./limits.ts";
import { RowHash } from "./row_hash.ts";
import { RowHashes } from "./spans.ts";

const decoder = new TextDecoder();
const columns = ["idempotencyKey", "key", "payload", "fields"] as const;

/** What the cursors of some rows are made of. It has no payloads. */
export class RowMarks {
  readonly hashes: RowHashes = new RowHashes();
  /** The hash of each row without its new columns, if they are all null. An earlier pass has stored such hashes. */
  readonly former: RowHashes;
  readonly cursors: ByteWriter = new ByteWriter();
  /** The start of each value in `cursors`, and the end of the last. */
  readonly borders: number[] = [0];

  /** `first` is the number of the first row in its pass. */
  constructor(readonly first: number, hasNewColumns: boolean) {
    this.former = hasNewColumns ? new RowHashes() : this.hashes;
  }

  /** Ends a row whose value is in `cursors`. */
  end(low: number, high: number): void {
    this.hashes.add(low, high);
    this.borders.push(this.cursors.length);
  }

  cursor(i: number): string {
    const { cursors: { bytes }, borders } = this;
    return decoder.decode(bytes.subarray(borders[i], borders[i + 1]));
  }

  /** The start of the rows that end with row `i`, and have its cursor value. */
  groupStart(i: number): number {
    const { cursors: { bytes }, borders } = this;
    const start = borders[i]!, size = borders[i + 1]! - start;
    for (let row = i; row > 0; row--) {
      const before = borders[row - 1]!;
      if (borders[row]! - before !== size) return row;
      for (let at = size - 1; at >= 0; at--) {
        if (bytes[before + at] !== bytes[start + at]) return row;
      }
    }
    return 0;
  }
}

export class RowBuffer implements RowWriter {
  batch: BatchBuilder = new BatchBuilder();
  marks: RowMarks;
  readonly #keyHead: ByteWriter;
  readonly #isNumbered: boolean;
  /** The end of a row that has null in each new column. */
  readonly #emptyEnd: ByteWriter | undefined;
  readonly #formerRow = new ByteWriter();
  readonly #hash = new RowHash();
  /** The hash of the previous row, and how often that row was repeated. */
  #lastLow = 0;
  #lastHigh = 0;
  #repeats = 0;

  /** With `isNumbered`, a key has the number of its row. Otherwise it has the hash of the row's own key. */
  constructor(
    keyHead: Uint8Array,
    isNumbered: boolean,
    readonly jsonNulls: JsonNulls,
    newColumns: readonly string[] = [],
  ) {
    const nulls = newColumns.map((name) => `,${JSON.stringify(name)}:null`);
    if (nulls[0]) this.#emptyEnd = new ByteWriter().text(`${nulls.join("")}}`);
    this.marks = new RowMarks(0, !!this.#emptyEnd);
    this.#keyHead = new ByteWriter().raw(keyHead);
    this.#isNumbered = isNumbered;
  }

  get cursors(): ByteWriter {
    return this.marks.cursors;
  }

  end(): void {
    const { batch, marks } = this, { borders, count } = batch;
    const size = marks.cursors.length - marks.borders[count]!;
    if (size > queryCursorValueBytesMax) throw longValue(size);
    const hash = this.#hash.take(batch.payload, borders[4 * count + 2]!);
    if (!this.#isNumbered) this.#separateRepeat(hash);
    marks.end(hash.low, hash.high);
    const head = this.#keyHead;
    const key = batch.idempotencyKey.range(head.view, 0, head.length);
    hash.write(key);
    if (this.#isNumbered) key.decimal(marks.first + count);
    else hash.take(batch.key, borders[4 * count + 1]!).write(key);
    const nulls = this.jsonNulls.take();
    if (nulls) batch.fields.raw(nulls);
    if (this.#emptyEnd) this.#addFormer(this.#emptyEnd.written, !!nulls);
    batch.end();
  }

  /** Removes the rows before `end`, and returns those with the indexes `wanted` as a batch. */
  take(end: number, wanted: readonly number[]): BatchBuilder {
    const { batch, marks } = this, { hashes, former, cursors, borders } = marks;
    this.batch = new BatchBuilder();
    this.marks = new RowMarks(marks.first + end, !!this.#emptyEnd);
    if (wanted.length === batch.count) return batch;
    for (let i = end; i < batch.count; i++) {
      copyRecord(this.batch, batch, i);
      this.cursors.range(cursors.view, borders[i]!, borders[i + 1]!);
      this.marks.end(hashes.low(i), hashes.high(i));
      if (this.#emptyEnd) this.marks.former.add(former.low(i), former.high(i));
    }
    const taken = new BatchBuilder();
    for (const i of wanted) copyRecord(taken, batch, i);
    batch.release();
    return taken;
  }

  /** A JSON column can hold the document null, which is a value. */
  #addFormer(emptyEnd: Uint8Array, hasJsonNulls: boolean): void {
    const { payload, borders, count } = this.batch, row = this.#formerRow;
    const start = borders[4 * count + 2]!;
    const cut = payload.length - emptyEnd.length;
    const isEmpty = !hasJsonNulls && cut > start &&
      emptyEnd.every((byte, at) => payload.bytes[cut + at] === byte);
    row.length = 0;
    if (isEmpty) row.range(payload.view, start, cut).text("}");
    else row.range(payload.view, start, payload.length);
    const hash = this.#hash.take(row, 0);
    if (this.#repeats > 0) hash.mix(this.#repeats);
    this.marks.former.add(hash.low, hash.high);
  }

  /** If the option `key` is not unique, equal rows follow each other. Each of them counts. */
  #separateRepeat(hash: RowHash): void {
    const isRepeat = hash.low === this.#lastLow && hash.high === this.#lastHigh;
    this.#lastLow = hash.low;
    this.#lastHigh = hash.high;
    this.#repeats = isRepeat ? this.#repeats + 1 : 0;
    if (isRepeat) hash.mix(this.#repeats);
  }
}

function copyRecord(to: BatchBuilder, from: BatchBuilder, i: number): void {
  const { borders } = from;
  for (let n = 0; n < columns.length; n++) {
    const name = columns[n]!, at = 4 * i + n;
    to[name].range(from[name].view, borders[at]!, borders[at + 4]!);
  }
  to.end();
}

function longValue(size: number): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `A value of the "cursor" column has ${size} bytes, but at most ${queryCursorValueBytesMax} are allowed. Choose another column`,
  );
}
