/**
 * Collects the records of a source as bytes. A driver appends the parts of a record to the four
 * columns, in any order, and calls `end`. The host then numbers the records while it copies them into
 * the wire form, which is all that the flow reads.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { grown } from "../../../proto/record_ids.ts";
import { varintSize } from "../../../proto/field_reader.ts";
import { WireWriter } from "../../../proto/wire_writer.ts";
import { ByteWriter, copyRange, viewOf } from "./byte_writer.ts";

/** Released batches whose memory is kept for the next ones, and the bytes of each. More is freed. */
const spareBatchesMax = 4;
export const spareBatchBytesMax = 4 * 1024 * 1024;

/** The id of the first of some records. The others have the next numbers. */
export interface FirstId {
  readonly sourceId: string;
  readonly partition: number;
  readonly sequenceNumber: bigint;
}

/** The tags and lengths of a record, its partition and its number take at most this many bytes. */
const framingBytesMax = 46;
/** A sequence number is written in two parts. Only the low part changes with each record. */
const lowBits = 28n;
const lowEnd = 2 ** 28;

const none: Uint8Array = new Uint8Array(0);
const spare: { columns: ByteWriter[]; borders: Uint32Array }[] = [];

export class BatchBuilder {
  readonly idempotencyKey: ByteWriter;
  readonly key: ByteWriter;
  readonly payload: ByteWriter;
  /** The type, the metadata and the event time, as serialized fields of a Record. */
  readonly fields: ByteWriter;
  count = 0;
  /** The number of records whose payload is known to be JSON without a line end. */
  jsonLines = 0;
  /** For each border between records, the lengths of the four columns. */
  #borders: Uint32Array;

  constructor() {
    const { columns, borders = new Uint32Array(16) } = spare.pop() ?? {};
    this.#borders = borders;
    this.idempotencyKey = columns?.[0] ?? new ByteWriter();
    this.key = columns?.[1] ?? new ByteWriter();
    this.payload = columns?.[2] ?? new ByteWriter();
    this.fields = columns?.[3] ?? new ByteWriter();
  }

  /** Entry `4 * i + n` is the start of record `i` in column `n`, in the order of the members above. */
  get borders(): Uint32Array {
    return this.#borders;
  }

  /** Ends a record. */
  end(): void {
    const at = 4 * ++this.count;
    if (at === this.#borders.length) {
      this.#borders = grown(this.#borders, 2 * at);
    }
    const borders = this.#borders;
    borders[at] = this.idempotencyKey.length;
    borders[at + 1] = this.key.length;
    borders[at + 2] = this.payload.length;
    borders[at + 3] = this.fields.length;
  }

  /** Adds a record that is an object already. Of `id`, only `idempotencyKey` counts. */
  add(record: MessageInit<Record>): void {
    const { id, key, payload } = record;
    if (id?.idempotencyKey) this.idempotencyKey.raw(id.idempotencyKey);
    if (key) this.key.raw(key);
    if (payload) this.payload.raw(payload);
    writeFields(this.fields, record);
    this.end();
  }

  /** Adds all records of another batch. */
  append(other: BatchBuilder): void {
    for (let i = 0; i < other.count; i++) this.addFrom(other, i);
  }

  /** Adds record `i` of another batch. `payload` replaces its own. */
  addFrom(other: BatchBuilder, i: number, payload?: Uint8Array): void {
    const borders = other.#borders, at = 4 * i;
    this.idempotencyKey.range(
      other.idempotencyKey.view,
      borders[at]!,
      borders[at + 4]!,
    );
    this.key.range(other.key.view, borders[at + 1]!, borders[at + 5]!);
    if (payload) this.payload.raw(payload);
    else {
      this.payload.range(
        other.payload.view,
        borders[at + 2]!,
        borders[at + 6]!,
      );
    }
    this.fields.range(other.fields.view, borders[at + 3]!, borders[at + 7]!);
    this.end();
  }

  eventTime(seconds: number | bigint, nanos: number): void {
    writeEventTime(this.fields, seconds, nanos);
  }

  /** Marks the texts of the record as cells. `cell_marks.ts` has the marks. */
  cells(mark: string): void {
    writeCells(this.fields, mark);
  }

  /** The bytes in all columns of the records from `from` to before `to`. */
  byteLength(from = 0, to: number = this.count): number {
    const borders = this.#borders;
    let sum = 0;
    for (let column = 0; column < 4; column++) {
      sum += borders[4 * to + column]! - borders[4 * from + column]!;
    }
    return sum;
  }

  /** An upper bound for the bytes of `serialize`. */
  serializedMax(sourceId: string, from: number, to: number): number {
    const { length } = idHead({ sourceId, partition: 0 });
    return this.byteLength(from, to) + (to - from) * (length + framingBytesMax);
  }

  /** The records from `from` to before `to`, as a serialized RecordBatch in a buffer of its own. */
  serialize(first: FirstId, from = 0, to: number = this.count): Uint8Array {
    const size = this.serializedMax(first.sourceId, from, to);
    const bytes = new Uint8Array(size), out = viewOf(bytes);
    const head = idHead(first);
    let end = 0;
    for (let i = from; i < to;) {
      const number = first.sequenceNumber + BigInt(i - from);
      const high = number >> lowBits;
      const highBytes = high ? new WireWriter().uint64(high).finish() : none;
      let low = Number(number % BigInt(lowEnd)) | 0;
      for (; i < to && low < lowEnd; i++, low++) {
        end = this.#write(out, end, i, head, low, highBytes);
      }
    }
    return bytes.subarray(0, end);
  }

  /** Keeps the memory for a later batch. The batch must not be used again. */
  release(): void {
    const columns = [this.idempotencyKey, this.key, this.payload, this.fields];
    const size = columns.reduce((sum, { bytes }) => sum + bytes.length, 0);
    // A collection would come only after several such payloads.
    if (size > spareBatchBytesMax) this.payload.free();
    if (spare.length >= spareBatchesMax || size > spareBatchBytesMax) return;
    for (const column of columns) column.length = 0;
    spare.push({ columns, borders: this.#borders });
  }

  /** Writes record `i` at `start`, and returns its end. The buffer has room, so no ByteWriter is needed. */
  #write(
    out: DataView,
    start: number,
    i: number,
    head: ByteWriter,
    low: number,
    high: Uint8Array,
  ): number {
    const borders = this.#borders;
    const n = 4 * i;
    const once = borders[n]! | 0, onceEnd = borders[n + 4]! | 0;
    const key = borders[n + 1]! | 0, keyEnd = borders[n + 5]! | 0;
    const payload = borders[n + 2]! | 0, payloadEnd = borders[n + 6]! | 0;
    const fields = borders[n + 3]! | 0, fieldsEnd = borders[n + 7]! | 0;
    const hasHigh = high.length > 0;
    const idBytes = head.length +
      (hasHigh ? 4 + high.length : varintSize(low)) +
      fieldBytes(onceEnd - once);
    const size = fieldBytes(idBytes) + fieldBytes(keyEnd - key) +
      fieldBytes(payloadEnd - payload) + fieldsEnd - fields;
    let at = writeHead(out, writeHead(out, start, 0x12, size), 0x0a, idBytes);
    at = copyRange(out, at, head.view, 0, head.length);
    if (hasHigh) {
      for (let shift = 0; shift < 28; shift += 7) {
        out.setUint8(at++, low >> shift | 128);
      }
      for (let k = 0; k < high.length; k++) out.setUint8(at++, high[k]!);
    } else at = writeVarint(out, at, low);
    at = writeRange(out, at, 0x22, this.idempotencyKey, once, onceEnd);
    at = writeRange(out, at, 0x1a, this.key, key, keyEnd);
    at = writeRange(out, at, 0x22, this.payload, payload, payloadEnd);
    return copyRange(out, at, this.fields.view, fields, fieldsEnd);
  }
}

/** A type and metadata that many records share, and one more entry with a number of each record. */
export class NumberedFields {
  readonly #shared: Pick<MessageInit<Record>, "recordType" | "metadata">;
  readonly #name: string;
  /** The bytes before the digits, for the numbers from `#from` to before `#to`. */
  #start: DataView = viewOf(none);
  #size = 0;
  #from = 0;
  #to = 0;

  constructor(
    shared: Pick<MessageInit<Record>, "recordType" | "metadata">,
    name: string,
  ) {
    this.#shared = shared;
    this.#name = name;
  }

  write(fields: ByteWriter, number: number): void {
    if (number < this.#from || number >= this.#to) this.#share(number);
    fields.range(this.#start, 0, this.#size).decimal(number);
  }

  /** Numbers with as many digits have the same bytes before them. */
  #share(number: number): void {
    const digits = `${number}`;
    const metadata = { ...this.#shared.metadata, [this.#name]: digits };
    const bytes = sharedFields({ ...this.#shared, metadata });
    this.#start = viewOf(bytes);
    this.#size = bytes.length - digits.length;
    this.#from = number;
    this.#to = 10 ** digits.length;
  }
}

/** Serializes a type, metadata or an event time once, for `fields` of many records. */
export function sharedFields(record: MessageInit<Record>): Uint8Array {
  const out = new ByteWriter();
  writeFields(out, record);
  return out.written;
}

/** Serializes the name of a metadata entry once. */
export function metadataName(name: string): Uint8Array {
  return writeText(new ByteWriter(), 0x0a, name).written;
}

/** The fields of a RecordId, up to the tag of the sequence number. Valid until the next call. */
export function idHead(
  { sourceId, partition }: Omit<FirstId, "sequenceNumber">,
): ByteWriter {
  head.length = 0;
  writeText(head, 0x0a, sourceId);
  if (partition > 0) head.byte(0x10).varint(partition);
  return head.byte(0x18);
}

const head = new ByteWriter();

/** The bytes of a field with its tag and its length. An empty field is left out. */
export function fieldBytes(size: number): number {
  return size && 1 + varintSize(size) + size;
}

function writeRange(
  out: DataView,
  at: number,
  tag: number,
  { view }: ByteWriter,
  start: number,
  end: number,
): number {
  if (start === end) return at;
  return copyRange(out, writeHead(out, at, tag, end - start), view, start, end);
}

function writeHead(
  out: DataView,
  at: number,
  tag: number,
  size: number,
): number {
  out.setUint8(at, tag);
  return writeVarint(out, at + 1, size);
}

function writeVarint(out: DataView, start: number, value: number): number {
  let at = start, rest = value;
  for (; rest > 127; rest >>>= 7) out.setUint8(at++, rest | 128);
  out.setUint8(at, rest);
  return at + 1;
}

function writeFields(
  out: ByteWriter,
  { recordType, metadata, eventTime: time, cells }: MessageInit<Record>,
): void {
  if (recordType) writeText(out, 0x12, recordType);
  for (const name in metadata) {
    const entry = out.open(0x2a);
    writeText(out, 0x0a, name);
    writeText(out, 0x12, metadata[name]!).close(entry);
  }
  if (time) writeEventTime(out, time.seconds ?? 0, time.nanos ?? 0);
  if (cells) writeCells(out, cells);
}

/** The tag takes two bytes. */
function writeCells(out: ByteWriter, mark: string): void {
  const letter = mark.charCodeAt(0);
  if (mark.length > 1 || letter > 127) {
    return void writeText(out.byte(0xa2), 0x01, mark);
  }
  out.reserve(4);
  out.view.setInt32(out.length, letter << 24 | 0x01_01a2, true);
  out.length += 4;
}

function writeText(out: ByteWriter, tag: number, text: string): ByteWriter {
  const start = out.open(tag);
  return out.text(text).close(start);
}

function writeEventTime(
  out: ByteWriter,
  seconds: number | bigint,
  nanos: number,
): void {
  const start = out.open(0x32);
  writeInteger(out.byte(0x08), seconds);
  writeInteger(out.byte(0x10), nanos);
  out.close(start);
}

function writeInteger(out: ByteWriter, value: number | bigint): void {
  if (value >= 0 && value <= Number.MAX_SAFE_INTEGER) out.varint(Number(value));
  else out.raw(new WireWriter().int64(value).finish());
}
