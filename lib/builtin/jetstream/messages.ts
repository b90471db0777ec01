/**
 * The stored form of a buffer. A message is a serialized RecordBatch, and its subject names the
 * source stage and the partition. Later versions must read these messages and choose the same
 * partitions.
 */
import { FieldReader, varintSize } from "../../../proto/field_reader.ts";
import { RecordView } from "../../../proto/record_view.ts";
import { WireError } from "../../../proto/wire.ts";
import { crc32cIn } from "../../base/crc32c.ts";
import type { BatchBuilder } from "../../data/batch_builder.ts";
import { BatchView } from "../../data/batch_view.ts";
import { ByteWriter } from "../../data/byte_writer.ts";
import { hashOfNames } from "../../records/flow/lineage.ts";
import { bufferMessageRecords } from "./limits.ts";

export interface Packed {
  /** The indexes of its records in the batch. */
  readonly indexes: readonly number[];
  readonly bytes: Uint8Array;
}

/** Packs the records of `share` into messages, in order. Only a message of one record can exceed `bytesMax`. */
export function* pack(
  { view, records: { starts, ends } }: BatchView,
  share: readonly number[],
  bytesMax: number,
): Generator<Packed> {
  for (let from = 0, to = 0; from < share.length; from = to) {
    let size = 0;
    for (; to < share.length && to - from < bufferMessageRecords; to++) {
      const length = ends[share[to]!]! - starts[share[to]!]!;
      const larger = size + 1 + varintSize(length) + length;
      if (larger > bytesMax && to > from) break;
      size = larger;
    }
    const indexes = share.slice(from, to);
    const out = new ByteWriter(new Uint8Array(size));
    for (const i of indexes) {
      out.byte(0x12).varint(ends[i]! - starts[i]!).range(
        view,
        starts[i]!,
        ends[i]!,
      );
    }
    yield { indexes, bytes: out.written };
  }
}

/** The records of a message. Any program can publish to the stream, so the bytes are checked. */
export class Unpacked extends BatchView {
  readonly #fields = new FieldReader(this.bytes);

  /** Undefined if the message is not from a router. */
  static of(bytes: Uint8Array): Unpacked | undefined {
    try {
      if (new RecordView().reset(bytes).addBatch().count === 0) {
        return undefined;
      }
    } catch (error) {
      if (error instanceof WireError) return undefined;
      throw error;
    }
    const message = new Unpacked(bytes);
    for (let i = 0; i < message.count; i++) {
      if (!message.#fieldsOf(i).next(0x0a)) return undefined;
    }
    return message;
  }

  /** Appends the key, the payload, the type, the metadata, the event time and the mark of cells of record `i`. */
  copy(i: number, to: BatchBuilder): void {
    const { view, keys, payloads } = this;
    to.key.range(view, keys.starts[i]!, keys.ends[i]!);
    to.payload.range(view, payloads.starts[i]!, payloads.ends[i]!);
    for (const reader = this.#fieldsOf(i); reader.pos < reader.end;) {
      const start = reader.pos;
      const tag = reader.field();
      reader.skipValue(tag);
      if (tag === 0x12 || tag === 0x2a || tag === 0x32 || tag === 0xa2) {
        to.fields.range(view, start, reader.pos);
      }
    }
  }

  #fieldsOf(i: number): FieldReader {
    this.#fields.pos = this.records.starts[i]!;
    this.#fields.end = this.records.ends[i]!;
    return this.#fields;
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

export function subjectPrefix(stream: string): string {
  return `conveyor.buffer.${stream}`;
}

/** The subject of a partition. The writing and the reading stage of a source get the same one. */
export function subjectOf(
  stream: string,
  stageId: string,
  partition: number,
): string {
  const source = encodeURIComponent(stageId.slice(0, stageId.lastIndexOf(".")))
    .replaceAll(".", "%2E").replaceAll("*", "%2A");
  return `${subjectPrefix(stream)}.${source}.${partition}`;
}
