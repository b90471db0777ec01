/**
 * The messages of the peers in the flow bench, as bytes. The peers must cost little compared with the
 * router, so they copy and count instead of decoding.
 */
import { varintSize } from "../../../proto/field_reader.ts";
import { WireReader } from "../../../proto/wire.ts";
import { WireWriter } from "../../../proto/wire_writer.ts";
import { recordMessage } from "../../fixtures/wire/record_messages.ts";

/** The size of a record in the bench. */
export const recordBytes = 256;
export const partitions = 8;
export const sourceName = "orders-eu-west-1";

/** From here on every sequence number takes five bytes, so that it can be overwritten in place. */
const firstSequence = 2 ** 28;
const sequenceBytes = 5;

/** The push messages of a source: the same bytes each time, with new sequence numbers. */
export class PushTemplate {
  readonly records: number;
  readonly #bytes: Uint8Array;
  /** The positions of the sequence numbers. */
  readonly #at: readonly number[];
  #next = firstSequence;

  constructor(records: number) {
    this.records = records;
    const writer = new WireWriter(records * (recordBytes + 8));
    writer.uint32(0x0a).fork().uint32(0x0a).string("batch");
    for (let i = 0; i < records; i++) {
      writer.uint32(0x12).bytes(recordOf(i % partitions, firstSequence));
    }
    this.#bytes = writer.ldelim().finish();
    this.#at = placesOf(this.#bytes, firstSequence);
    if (this.#at.length !== records) throw new Error("the template is wrong");
  }

  next(): Uint8Array {
    const bytes = this.#bytes.slice();
    for (const at of this.#at) {
      let rest = this.#next++;
      for (let byte = 0; byte < sequenceBytes - 1; byte++) {
        bytes[at + byte] = rest & 0x7f | 0x80;
        rest = Math.floor(rest / 128);
      }
      bytes[at + sequenceBytes - 1] = rest;
    }
    return bytes;
  }
}

/** A record of exactly `recordBytes`. */
function recordOf(partition: number, sequenceNumber: number): Uint8Array {
  const encode = (payload: number): Uint8Array =>
    recordMessage.encode({
      id: { sourceId: sourceName, partition, sequenceNumber },
      recordType: "order.created",
      key: new Uint8Array(8).fill(1 + partition),
      payload: new Uint8Array(payload).fill(120),
      metadata: { region: "eu-west-1" },
    });
  return encode(160 + recordBytes - encode(160).length);
}

/** The positions of the varint `value` after the tag of a sequence number. */
function placesOf(bytes: Uint8Array, value: number): number[] {
  const writer = new WireWriter();
  const pattern = writer.uint32(0x18).uint64(value).finish();
  const places: number[] = [];
  for (let at = 0; at + pattern.length <= bytes.length; at++) {
    if (pattern.every((byte, n) => bytes[at + n] === byte)) places.push(at + 1);
  }
  return places;
}

/** Gets the positions of a record and its id. */
type EachRecord = (
  bytes: Uint8Array,
  record: readonly [start: number, end: number],
  id: readonly [start: number, end: number],
) => void;

/** Calls `each` for every record of the RecordBatch in field `field` of the message. */
export function eachRecord(
  message: Uint8Array,
  field: number,
  each: EachRecord,
): void {
  const reader = new WireReader(message);
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag >>> 3 !== field) {
      reader.skip(tag & 7, tag >>> 3);
      continue;
    }
    const end = reader.delimited();
    const batch = new WireReader(message, reader.pos, end);
    reader.pos = end;
    while (batch.pos < batch.end) {
      const tag = batch.tag();
      if (tag !== 0x12) {
        batch.skip(tag & 7, tag >>> 3);
        continue;
      }
      const recordEnd = batch.delimited();
      const start = batch.pos;
      const record = new WireReader(message, start, recordEnd);
      record.tag();
      const idEnd = record.delimited();
      each(message, [start, recordEnd], [record.pos, idEnd]);
      batch.pos = recordEnd;
    }
  }
}

/** The answer of a transform that returns each record unchanged. */
export function transformAnswer(request: Uint8Array): Uint8Array {
  const writer = new WireWriter(request.length * 1.2 + 64);
  eachRecord(request, 2, (bytes, [start, end], [idStart, idEnd]) => {
    const size = end - start;
    const idSize = idEnd - idStart;
    writer.uint32(0x12).uint32(
      1 + varintSize(idSize) + idSize + 2 + 1 + varintSize(size) + size,
    );
    writer.uint32(0x0a).bytes(bytes.subarray(idStart, idEnd));
    writer.uint32(0x10).uint32(1);
    writer.uint32(0x1a).bytes(bytes.subarray(start, end));
  });
  return writer.finish();
}

/** The answer of a sink that stored every record, and the number of records. */
export function sinkAnswer(
  request: Uint8Array,
): { readonly answer: Uint8Array; readonly records: number } {
  let records = 0;
  const writer = new WireWriter(request.length / 4 + 64);
  writer.uint32(0x10).uint32(1);
  eachRecord(request, 2, (bytes, _record, [idStart, idEnd]) => {
    records++;
    const idSize = idEnd - idStart;
    writer.uint32(0x1a).uint32(1 + varintSize(idSize) + idSize + 2);
    writer.uint32(0x0a).bytes(bytes.subarray(idStart, idEnd));
    writer.uint32(0x10).uint32(1);
  });
  return { answer: writer.finish(), records };
}

/** The number of records that a PushResponse acks. */
export function acksIn(response: Uint8Array): number {
  const reader = new WireReader(response);
  if (reader.tag() !== 0x0a) return 0;
  reader.end = reader.delimited();
  let acks = 0;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag === 0x12) acks++;
    reader.skip(tag & 7, tag >>> 3);
  }
  return acks;
}
