/**
 * Makes records of the events of a request, by copying their bytes.
 *
 * For example, an event has the idempotency key "a", the type "paid", one entry of metadata and the text "{}". Its
 * record begins with an id: the source, the partition, the next number and "a". The type follows as it is, then the
 * text with the tag of a payload, and then the entry as it is.
 */
import { varintSize } from "../../../../../proto/field_reader.ts";
import { WireReader } from "../../../../../proto/wire.ts";
import { WireWriter } from "../../../../../proto/wire_writer.ts";
import { takeBytes } from "../../../../base/byte_pool.ts";
import { pooledBytesMin } from "../../../../base/limits.ts";
import { ByteWriter, viewOf } from "../../../../core/records/byte_writer.ts";
import { eventTags } from "./canonical_events.ts";
import type { EventRequest } from "./event_request.ts";
import { randomKeyBytes, writeRandomKey } from "./random_keys.ts";

/** Buffer for the records of pushed events that is kept between calls. A larger one is freed. */
const eventBatchBytesKept = 1024 * 1024;

const batchTags = { batchId: 0x0a, record: 0x12 } as const;
const recordTags = { id: 0x0a, payload: 0x22 } as const;
const idTags = {
  sourceId: 0x0a,
  partition: 0x10,
  sequenceNumber: 0x18,
  idempotencyKey: 0x22,
} as const;

/** What a record adds to its event and to `idHead`: a key, a number, tags and lengths. */
const addedBytesMax = randomKeyBytes + 16;

/** Each batch is written here, and leaves as a copy. */
const records = new ByteWriter();
/** What all ids of that batch have before their number. */
const idHead = new ByteWriter();

/** The events of one call, as a serialized RecordBatch. */
export interface EventBatch {
  readonly batchId: string;
  readonly count: number;
  readonly bytes: Uint8Array;
  /** False if each event has got a random idempotency key. */
  readonly hasOwnKeys: boolean;
}

/** Numbers the events from `first` on. An event without an idempotency key gets a random one. */
export function batchOfEvents(
  { sourceId, count, canonical }: EventRequest,
  partition: number,
  first: number,
): EventBatch {
  const batchId = `${first}`;
  records.length = idHead.length = 0;
  writeText(idHead, idTags.sourceId, sourceId);
  idHead.byte(idTags.partition).varint(partition).byte(idTags.sequenceNumber);
  writeText(records, batchTags.batchId, batchId);
  records.reserve(canonical.length + count * (idHead.length + addedBytesMax));
  const events = new EventCursor(canonical, first);
  while (events.next()) events.writeRecord(records);
  const bytes = copyOf(records.written);
  if (records.bytes.length > eventBatchBytesKept) records.free();
  return { batchId, count, bytes, hasOwnKeys: events.hasOwnKeys };
}

function writeText(out: ByteWriter, tag: number, text: string): void {
  const start = out.open(tag);
  out.text(text).close(start);
}

/** Small copies share a block, and large ones come from the pool. */
function copyOf(bytes: Uint8Array): Uint8Array {
  if (bytes.length < pooledBytesMin) {
    return WireWriter.borrow().raw(bytes).release();
  }
  const copy = takeBytes(bytes.length);
  copy.set(bytes);
  return copy;
}

/** Stands at one event of a canonical request. */
class EventCursor {
  /** True once an event with an idempotency key is written. */
  hasOwnKeys = false;
  readonly #reader: WireReader;
  readonly #view: DataView;
  #sequence: number;
  /** The event has four parts in a row, and each can be empty. The content is type, key and payload. */
  #start = 0;
  #idempotencyKeyEnd = 0;
  #contentEnd = 0;
  #attributesEnd = 0;
  #textEnd = 0;
  #idBytes = 0;
  #recordBytes = 0;

  /** Begins behind the source id. The next event gets the number `first`. */
  constructor(canonical: Uint8Array, first: number) {
    this.#reader = new WireReader(canonical, 1);
    this.#reader.pos = this.#reader.delimited();
    this.#view = viewOf(canonical);
    this.#sequence = first - 1;
  }

  next(): boolean {
    const reader = this.#reader;
    if (reader.pos === reader.end) return false;
    reader.pos++;
    this.#findParts(reader.delimited());
    const keyBytes = this.#idempotencyKeyEnd - this.#start ||
      fieldBytes(randomKeyBytes);
    this.#sequence++;
    this.#idBytes = idHead.length + varintBytes(this.#sequence) + keyBytes;
    this.#recordBytes = fieldBytes(this.#idBytes) + this.#textEnd -
      this.#idempotencyKeyEnd;
    return true;
  }

  writeRecord(out: ByteWriter): void {
    const view = this.#view;
    out.byte(batchTags.record).varint(this.#recordBytes);
    this.#writeId(out);
    if (this.#textEnd === this.#attributesEnd) {
      out.range(view, this.#idempotencyKeyEnd, this.#attributesEnd);
      return;
    }
    out.range(view, this.#idempotencyKeyEnd, this.#contentEnd)
      .byte(recordTags.payload)
      .range(view, this.#attributesEnd + 1, this.#textEnd)
      .range(view, this.#contentEnd, this.#attributesEnd);
  }

  #writeId(out: ByteWriter): void {
    out.byte(recordTags.id).varint(this.#idBytes);
    out.range(idHead.view, 0, idHead.length).varint(this.#sequence)
      .byte(idTags.idempotencyKey);
    if (this.#idempotencyKeyEnd > this.#start) {
      this.hasOwnKeys = true;
      out.range(this.#view, this.#start + 1, this.#idempotencyKeyEnd);
    } else writeRandomKey(out.byte(randomKeyBytes));
  }

  #findParts(eventEnd: number): void {
    const reader = this.#reader;
    this.#start = this.#idempotencyKeyEnd = this.#contentEnd = reader.pos;
    this.#attributesEnd = this.#textEnd = reader.pos;
    while (reader.pos < eventEnd) {
      const tag = reader.tag();
      // The codec writes unknown fields last, and records leave them out.
      if (tag > eventTags.text || (tag & 7) !== 2) break;
      const end = reader.pos = reader.delimited();
      if (tag === eventTags.idempotencyKey) this.#idempotencyKeyEnd = end;
      if (tag <= eventTags.payload) this.#contentEnd = end;
      if (tag <= eventTags.eventTime) this.#attributesEnd = end;
      this.#textEnd = end;
    }
    reader.pos = eventEnd;
  }
}

/** The size of a field with its tag and its length. */
function fieldBytes(valueBytes: number): number {
  return 1 + varintSize(valueBytes) + valueBytes;
}

/** As `varintSize`, for a number of up to 53 bits. */
function varintBytes(value: number): number {
  const high = Math.floor(value / 2 ** 28);
  return high === 0 ? varintSize(value) : 4 + varintSize(high | 0);
}
