/**
 * The stored form of both buffers. A message is a serialized RecordBatch with records of one partition.
 * Its `batch_id` is the mark of its write (see `firstMarked`), and is absent without one. It comes first.
 * In NATS, a field that RecordBatch lacks can follow the mark (see `WriteStamp`).
 * Later versions must read these messages and choose the same partitions.
 */
import { FieldReader, varintSize } from "../../../../proto/field_reader.ts";
import { RecordView } from "../../../../proto/record_view.ts";
import { WireError } from "../../../../proto/wire.ts";
import { takeBytes } from "../../../base/byte_pool.ts";
import { crc32cIn } from "../../../base/crc32c.ts";
import {
  writeMarkIn,
  writeMarkMin,
} from "../../../core/records/batch_marks.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { hashOfNames } from "../../../core/flow/lineage.ts";
import { bufferMessageRecords } from "./limits.ts";

/** RecordBatch.batch_id */
const markTag = 0x0a;
/** RecordBatch.records */
export const recordTag = 0x12;
/** The varint of field 1000. */
const afterTag = 1_000 << 3;
/** Record.id */
export const idTag = 0x0a;

const decoder = new TextDecoder();

/** What a message says about its write. */
export interface WriteStamp {
  /** 0 if the message has no mark of one write. */
  readonly mark: number;
  /** The last number of the stream when the router had the records, and had not sent them yet. Infinity if unknown. */
  readonly after: number;
}

export interface Packed {
  /** The indexes of its records in the batch. */
  readonly indexes: readonly number[];
  /** They can be a part of the batch. */
  readonly bytes: Uint8Array;
}

/** Packs the records of `share` into messages, in order. Only a message of one record can exceed `bytesMax`. `after` is as in `WriteStamp`. */
export function* pack(
  batch: BatchView,
  share: readonly number[],
  bytesMax: number,
  after: number = Infinity,
): Generator<Packed> {
  const { starts, ends } = batch.records, head = headOf(markOf(batch), after);
  for (let from = 0, to = 0; from < share.length; from = to) {
    let size = head.length;
    for (; to < share.length && to - from < bufferMessageRecords; to++) {
      const length = ends[share[to]!]! - starts[share[to]!]!;
      const larger = size + 1 + varintSize(length) + length;
      if (larger > bytesMax && to > from) break;
      size = larger;
    }
    const indexes = share.slice(from, to);
    yield { indexes, bytes: joined(batch, indexes, size, head) };
  }
}

/** The bytes before the records. */
function headOf(mark: string, after: number): Uint8Array {
  const out = new ByteWriter();
  if (mark === "") return out.written;
  out.byte(markTag).byte(mark.length).text(mark);
  if (after < Infinity) out.varint(afterTag).varint(after);
  return out.written;
}

/** The stamp of a sound message. */
export function stampOf(message: Uint8Array): WriteStamp {
  const reader = new FieldReader(message);
  let mark = 0, after = Infinity;
  if (reader.field() === markTag) {
    mark = Number(
      decoder.decode(message.subarray(reader.pos, reader.valueEnd)),
    );
    reader.skipValue(markTag);
    if (reader.field() === afterTag) after = Number(reader.uint64());
  }
  return { mark: mark >= writeMarkMin ? mark : 0, after };
}

function markOf({ bytes }: BatchView): string {
  const reader = new FieldReader(bytes);
  if (bytes[0] !== markTag || !reader.next(markTag)) return "";
  return writeMarkIn(
    decoder.decode(bytes.subarray(reader.pos, reader.valueEnd)),
  );
}

/** Records that follow each other are not copied, or at once behind a mark. */
function joined(
  { bytes, view, records: { starts, ends } }: BatchView,
  indexes: readonly number[],
  size: number,
  head: Uint8Array,
): Uint8Array {
  const first = indexes[0]!, end = ends[indexes.at(-1)!]!;
  const start = starts[first]! - varintSize(ends[first]! - starts[first]!) - 1;
  const isWhole = end - start === size - head.length &&
    bytes[start] === recordTag;
  if (head.length === 0 && isWhole) return bytes.subarray(start, end);
  const out = new ByteWriter(takeBytes(size)).raw(head);
  if (isWhole) return out.range(view, start, end).written;
  for (const i of indexes) {
    out.byte(recordTag).varint(ends[i]! - starts[i]!)
      .range(view, starts[i]!, ends[i]!);
  }
  return out.written;
}

/** For bytes that any program may have written. Zero if the message is not from a router. */
export function countRecords(bytes: Uint8Array): number {
  try {
    const { count, starts, ends } = new RecordView().reset(bytes).addBatch();
    const fields = new FieldReader(bytes);
    for (let i = 0; i < count; i++) {
      fields.pos = starts[i]!;
      fields.end = ends[i]!;
      if (!fields.next(idTag)) return 0;
    }
    return count;
  } catch (error) {
    if (error instanceof WireError) return 0;
    throw error;
  }
}

/**
 * For each partition, the indexes of its records. Records with the same key share a partition. So do
 * records without a key from one partition of a source.
 */
export function sharesOf(
  { bytes, view, count, keys }: BatchView,
  partitions: number,
): number[][] {
  if (partitions === 1) return [allOf(count)];
  const shares = Array.from({ length: partitions }, (): number[] => []);
  const { ids } = new RecordView().reset(bytes).addBatch();
  let source: string | undefined;
  let sourceHash = 0;
  for (let i = 0; i < count; i++) {
    if (ids.sourceIds[i] !== source) {
      sourceHash = hashOfNames(source = ids.sourceIds[i]!);
    }
    const hash = keys.starts[i]! < keys.ends[i]!
      ? crc32cIn(view, keys.starts[i]!, keys.ends[i]!)
      : sourceHash + ids.partitions[i]!;
    shares[(hash >>> 0) % partitions]!.push(i);
  }
  return shares;
}

function allOf(count: number): number[] {
  const indexes = new Array<number>(count);
  for (let i = 0; i < count; i++) indexes[i] = i;
  return indexes;
}

/** The id of the source stage, for the id of the stage that writes or reads its buffer. */
export function bufferedSource(stageId: string): string {
  return stageId.slice(0, stageId.lastIndexOf("."));
}
