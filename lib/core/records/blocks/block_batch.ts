/**
 * A batch with blocks, as a sink sees it. A sink that knows blocks reads `blocks` or `runs`. For all other code, the
 * batch makes its records when one of them is first needed. So no sink can miss a row, and a sink that gives up on a
 * block goes on with the same batch.
 */
import type { Record, RecordId } from "../../../../proto/messages/common.ts";
import type { Timestamp } from "../../../../proto/messages/google.ts";
import { RecordJoin } from "../../../../proto/record_join.ts";
import { BatchView, type Column, type EntryVisitor } from "../batch_view.ts";
import { type Block, hasPayloads, widthOf } from "./block.ts";
import { writeRowKey } from "./block_records.ts";
import {
  type NumberedBlock,
  readParts,
  serializedRecords,
  sliceOf,
} from "./block_wire.ts";
import { type ByteWriter, viewOf } from "../byte_writer.ts";

type Part = NumberedBlock | BatchView;

const none = new Uint8Array(0);

export class BlockBatch extends BatchView {
  readonly #parts: readonly Part[];
  /** The index of the first record of each part, and the count. */
  readonly #starts: number[] = [0];
  /** The part that was found last. */
  #at = 0;
  #made: BatchView | undefined;
  #inPlace: BatchView | undefined;

  constructor(parts: readonly Part[]) {
    super(none);
    this.#parts = parts;
    for (const part of parts) {
      this.#starts.push(this.#starts.at(-1)! + rowsOf(part).count);
    }
  }

  /** The batch in a message of `writeParts`. */
  static ofMessage(message: Uint8Array): BlockBatch {
    return new BlockBatch(
      Array.from(
        readParts(message),
        (it) => it instanceof Uint8Array ? new BatchView(it) : it,
      ),
    );
  }

  /** For tests, and for a sink that writes some rows of a block as records. */
  static of(...blocks: readonly Block[]): BlockBatch {
    let next = 0n;
    return new BlockBatch(blocks.map((block) => {
      const first = { sourceId: "", partition: 0, sequenceNumber: next };
      next += BigInt(block.count);
      return { block, first };
    }));
  }

  override get count(): number {
    return this.#starts.at(-1)!;
  }

  override get blocks(): readonly Block[] | undefined {
    const parts = this.#parts;
    return parts.length > 0 && parts.every(isBlock) && parts.every(hasColumns)
      ? parts.map(({ block }) => block)
      : undefined;
  }

  override get payloadBlock(): Block | undefined {
    const [part, next] = this.#parts;
    return part && !next && isBlock(part) && !hasColumns(part)
      ? part.block
      : undefined;
  }

  override get inPlace(): BatchView {
    if (this.#inPlace) return this.#inPlace;
    const parts = this.#parts;
    const buffers = new Set(parts.map((it) => rowsOf(it).bytes.buffer));
    const isPossible = buffers.size === 1 && !parts.some(hasColumns);
    return this.#inPlace = isPossible ? new PayloadBatch(parts) : this;
  }

  override get runs(): readonly BatchView[] {
    return this.#parts.map((it) => isBlock(it) ? new BlockBatch([it]) : it);
  }

  override slice(from: number, to: number): BatchView {
    const starts = this.#starts;
    const parts = this.#parts.flatMap((part, n): Part[] => {
      const start = Math.max(0, from - starts[n]!);
      const end = Math.min(to, starts[n + 1]!) - starts[n]!;
      if (start >= end) return [];
      return [
        isBlock(part) ? sliceOf(part, start, end) : part.slice(start, end),
      ];
    });
    return new BlockBatch(parts);
  }

  override recordType(i: number): string {
    const part = this.#find(i);
    return isBlock(part)
      ? part.block.shape.recordType ?? ""
      : part.recordType(this.#inPart(i));
  }

  override metadata(i: number): Record["metadata"] {
    const part = this.#find(i), row = this.#inPart(i);
    if (!isBlock(part)) return part.metadata(row);
    const { shape, numbers } = part.block, { metadata, numbered } = shape;
    return numbered === undefined ? { ...metadata } : {
      ...metadata,
      [numbered]: `${numbers[(row + 1) * widthOf(shape) - 1]}`,
    };
  }

  override mayHaveMetadata(name: string): boolean {
    return this.#parts.some((part) => {
      if (!isBlock(part)) return part.mayHaveMetadata(name);
      const { metadata = {}, numbered } = part.block.shape;
      return name in metadata || name === numbered;
    });
  }

  override hasSameEnd(i: number, k: number): boolean {
    if (this.#made) return this.#made.hasSameEnd(i, k);
    const other = this.#find(k), part = this.#find(i);
    return isBlock(part)
      ? isBlock(other) && part.block.shape === other.block.shape &&
        part.block.shape.numbered === undefined
      : part === other && part.hasSameEnd(this.#inPart(i), this.#inPart(k));
  }

  override get bytes(): Uint8Array {
    return this.#records.bytes;
  }

  override get view(): DataView {
    return this.#records.view;
  }

  override get records(): Column {
    return this.#records.records;
  }

  override get keys(): Column {
    return this.#records.keys;
  }

  override get payloads(): Column {
    return this.#records.payloads;
  }

  override hasCells(i: number): boolean {
    const part = this.#find(i);
    return !isBlock(part) && part.hasCells(this.#inPart(i));
  }

  override cells(i: number): string | undefined {
    const part = this.#find(i);
    return isBlock(part) ? undefined : part.cells(this.#inPart(i));
  }

  override idempotencyKey(i: number): Uint8Array {
    return this.#records.idempotencyKey(i);
  }

  override writeIdempotencyKey(i: number, out: ByteWriter): void {
    const part = this.#find(i), row = this.#inPart(i);
    if (isBlock(part)) writeRowKey(out, part.block, row);
    else part.writeIdempotencyKey(row, out);
  }

  override id(i: number): RecordId {
    return this.#records.id(i);
  }

  override eventTime(i: number): Timestamp | undefined {
    return this.#records.eventTime(i);
  }

  override ingestionTime(i: number): Timestamp | undefined {
    return this.#records.ingestionTime(i);
  }

  override eachEntry(i: number, visit: EntryVisitor): void {
    this.#records.eachEntry(i, visit);
  }

  get #records(): BatchView {
    return this.#made ??= new BatchView(joined(this.#parts.map(bytesOf)));
  }

  #find(i: number): Part {
    const starts = this.#starts;
    while (i < starts[this.#at]!) this.#at--;
    while (i >= starts[this.#at + 1]!) this.#at++;
    return this.#parts[this.#at]!;
  }

  /** The index of record `i` in the part that was found last. */
  #inPart(i: number): number {
    return i - this.#starts[this.#at]!;
  }
}

/** Its positions refer to the one buffer that has all its parts. */
class PayloadBatch extends BlockBatch {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #keys = emptyColumn(this.count);
  readonly #payloads = emptyColumn(this.count);

  constructor(parts: readonly Part[]) {
    super(parts);
    this.#bytes = new Uint8Array(rowsOf(parts[0]!).bytes.buffer);
    this.#view = viewOf(this.#bytes);
    let first = 0;
    for (const part of parts) {
      const { bytes: { byteOffset }, count } = rowsOf(part);
      const place = (
        to: Column,
        starts: ArrayLike<number>,
        ends: ArrayLike<number>,
      ): void => {
        for (let i = 0; i < count; i++) {
          if (ends[i] === 0) continue;
          to.starts[first + i] = byteOffset + starts[i]!;
          to.ends[first + i] = byteOffset + ends[i]!;
        }
      };
      if (isBlock(part)) {
        const { borders } = part.block;
        place(this.#payloads, borders, borders.subarray(1));
      } else {
        place(this.#keys, part.keys.starts, part.keys.ends);
        place(this.#payloads, part.payloads.starts, part.payloads.ends);
      }
      first += count;
    }
  }

  override get inPlace(): BatchView {
    return this;
  }

  override slice(from: number, to: number): BatchView {
    return super.slice(from, to).inPlace;
  }

  override get bytes(): Uint8Array {
    return this.#bytes;
  }

  override get view(): DataView {
    return this.#view;
  }

  override get keys(): Column {
    return this.#keys;
  }

  override get payloads(): Column {
    return this.#payloads;
  }

  override get records(): Column {
    throw new TypeError(
      "A batch that is read in place has no serialized records",
    );
  }

  override eachEntry(): void {
    throw new TypeError(
      "A batch that is read in place has no serialized metadata",
    );
  }
}

function emptyColumn(count: number): Column {
  return { starts: new Int32Array(count), ends: new Int32Array(count) };
}

function rowsOf(part: Part): Block | BatchView {
  return isBlock(part) ? part.block : part;
}

function hasColumns(part: Part): boolean {
  return isBlock(part) && !hasPayloads(part.block.shape);
}

function isBlock(part: Part): part is NumberedBlock {
  return !(part instanceof BatchView);
}

function bytesOf(part: Part): Uint8Array {
  if (isBlock(part)) return serializedRecords(part);
  const { bytes, count, records } = part;
  const starts = Uint32Array.from(records.starts);
  const ends = Uint32Array.from(records.ends);
  return new RecordJoin()
    .addAll({ bytes, count, starts, ends, packed: true, tail: none }).batch("");
}

/** Serialized batches that follow each other are one batch. */
function joined(batches: readonly Uint8Array[]): Uint8Array {
  if (batches.length === 1) return batches[0]!;
  const all = new Uint8Array(batches.reduce((sum, it) => sum + it.length, 0));
  batches.reduce((at, it) => (all.set(it, at), at + it.length), 0);
  return all;
}
