// Pure: no I/O, no clock, no randomness.
/**
 * Reads the routing fields of serialized records without decoding the rest. The bytes of a record
 * are copied unchanged into the next message, with unknown fields. The view accepts only records
 * that every protobuf reader accepts. Others are a WireError when they are added, so the accessors
 * never throw one. A view does not copy: its buffer must not change while the view, or anything
 * that it returned, is in use.
 */
import { crc32cIn } from "../lib/base/crc32c.ts";
import { invariant } from "../lib/base/invariant.ts";
import { badTextField, type BadTexts } from "./bad_texts.ts";
import { FieldReader, varintSize } from "./field_reader.ts";
import { grown, RecordIds } from "./record_ids.ts";
import { MetadataReader } from "./metadata_reader.ts";
import { checkStringEntry, checkTimestamp, checkWatermark } from "./shape.ts";
import { RepeatedText, textIn } from "./text_cache.ts";
import {
  findNeighbours,
  readUsualFields,
  readUsualIds,
} from "./usual_records.ts";
import { WireWriter } from "./wire_writer.ts";

const empty: Uint8Array = new Uint8Array(0);

/**
 * The records of one buffer, in columns. Entries from `count` on are outdated. After a WireError,
 * only `reset` may be called.
 */
export class RecordView {
  /** The buffer that all ranges refer to. */
  bytes: Uint8Array = empty;
  /** Ranges of the serialized Record messages, without tag and length. */
  starts: Uint32Array = new Uint32Array(0);
  ends: Uint32Array = new Uint32Array(0);
  /** True if the records follow each other in `bytes`, framed as in a RecordBatch. */
  packed = true;
  /** Serialized fields that belong to every record, in addition to its own bytes. */
  tail: Uint8Array = empty;
  /** True if the bytes of a record have the field `ingestion_time`. */
  hasIngestionTime = false;
  /** True only if each record has an idempotency key. Records in an unusual layout can make it false. */
  hasAllKeys = true;
  /** True only if each record begins with its only id, which has less than 128 bytes and no idempotency key. */
  hasBareIds = true;
  readonly ids: RecordIds = new RecordIds();
  recordTypes: string[] = [];
  /** RecordBatch.batch_id of the batch that was read last. */
  batchId = "";
  /** Number of ranges. Those from `count` on are not read yet. */
  #ranges = 0;
  readonly #recordType: RepeatedText = new RepeatedText();
  readonly #reader: FieldReader = new FieldReader(empty);
  readonly #metadata: MetadataReader = new MetadataReader();

  /** How many records there are. */
  get count(): number {
    return this.ids.count;
  }

  /** How many records there will be after `readNoted`. */
  get noted(): number {
    return this.#ranges;
  }

  /** A view with the same records, whose `bytes` has them. The view of a block makes it when it is asked. */
  serialized(): RecordView {
    return this;
  }

  /** Removes all records and switches to `bytes`. The columns keep their memory. */
  reset(bytes: Uint8Array): this {
    this.bytes = bytes;
    this.#reader.reset(bytes);
    this.batchId = "";
    this.packed = true;
    this.tail = empty;
    this.hasIngestionTime = false;
    this.hasAllKeys = this.hasBareIds = true;
    this.#ranges = 0;
    this.ids.reset();
    this.#recordType.reset();
    return this;
  }

  /**
   * Adds the records of the conveyor.common.RecordBatch in a range of the buffer. Several ranges
   * form one batch, as protobuf prescribes for a repeated message. Records with a text that is not
   * UTF-8 are added to `badTexts`. Without `badTexts` they are a WireError.
   */
  addBatch(
    start: number = 0,
    end: number = this.bytes.length,
    badTexts?: BadTexts,
  ): this {
    const reader = this.#within(start, end);
    while (reader.pos < end) {
      const from = reader.pos;
      const tag = reader.field();
      if (tag === 0x12) {
        const length = reader.valueEnd - reader.pos;
        if (
          reader.pos - from !== 1 + varintSize(length) ||
          this.count > 0 && this.ends[this.count - 1] !== from
        ) this.packed = false;
        this.#addRange(reader.pos, reader.valueEnd);
        this.#ranges = findNeighbours(this, reader.view, this.#ranges, end);
        const next = this.ends[this.#ranges - 1]!;
        this.readNoted(badTexts);
        this.#within(next, end);
      } else if (tag === 0x0a) {
        this.batchId = textIn(this.bytes, reader.pos, reader.valueEnd);
        reader.pos = reader.valueEnd;
      } else if (tag === 0x1a) checkWatermark(reader);
      else reader.skipUnknown(tag, 3, from);
    }
    return this;
  }

  /**
   * Adds the single conveyor.common.Record in a range of the buffer. `badTexts` is as in
   * `addBatch`.
   */
  addRecord(
    start: number = 0,
    end: number = this.bytes.length,
    badTexts?: BadTexts,
  ): this {
    this.#within(start, end);
    this.noteRecord(start, end);
    return this.readNoted(badTexts);
  }

  /** Notes the range of a Record behind all earlier ones, for `readNoted`. */
  noteRecord(start: number, end: number): void {
    this.packed = false;
    this.#addRange(start, end);
  }

  /** Adds the noted records, which is faster than adding each. `badTexts` is as in `addBatch`. */
  readNoted(badTexts?: BadTexts): this {
    const { ids } = this;
    const { view } = this.#reader;
    while (ids.count < this.#ranges) {
      const end = readUsualIds(this, view, ids.count, this.#ranges);
      if (end === ids.count) this.#readNext(badTexts);
      while (ids.count < end) {
        ids.count = readUsualFields(this, view, ids.count, end, this.#tryField);
        if (ids.count < end) this.#readNext(badTexts);
      }
    }
    return this;
  }

  /** As `readNoted`, for records whose only field is the id. */
  readNotedIds(): RecordIds {
    const { ids } = this;
    while (ids.count < this.#ranges) {
      const end = readUsualIds(
        this,
        this.#reader.view,
        ids.count,
        this.#ranges,
      );
      if (end === ids.count) this.#readNext(undefined);
      else ids.count = end;
    }
    return ids;
  }

  /** The FNV-1a hash of the key of record `i`, as a signed number. Undefined if it has no key. */
  keyHash(i: number): number | undefined {
    const record = this.#open(i), { bytes } = this;
    let pos = 0, end = 0;
    while (record.next(0x1a)) {
      pos = record.pos;
      end = record.pos = record.valueEnd;
    }
    if (pos === end) return undefined;
    let hash = 0x811c9dc5 | 0;
    for (; pos < end; pos++) hash = Math.imul(hash ^ bytes[pos]!, 0x01000193);
    return hash;
  }

  /** The key of record `i`. This and the next fields are views of the buffer. */
  key(i: number): Uint8Array {
    return lastField(this.#open(i), 0x1a) ?? empty;
  }

  payload(i: number): Uint8Array {
    return lastField(this.#open(i), 0x22) ?? empty;
  }

  idempotencyKey(i: number): Uint8Array {
    const record = this.#open(i);
    const recordEnd = record.end;
    let found: Uint8Array = empty;
    while (record.next(0x0a)) {
      record.end = record.valueEnd;
      found = lastField(record, 0x22) ?? found;
      record.end = recordEnd;
    }
    return found;
  }

  /** A hash of the idempotency key of record `i`, from 1 to 2^30. It is 0 if there is no key. It creates no object. */
  idempotencyHash(i: number): number {
    const record = this.#open(i);
    if (!record.next(0x0a)) return 0;
    record.end = record.valueEnd;
    if (!record.next(0x22) || record.pos === record.valueEnd) return 0;
    return crc32cIn(record.view, record.pos, record.valueEnd) >>> 2 || 1;
  }

  /** The event time as a serialized google.protobuf.Timestamp, if there is one. */
  eventTime(i: number): Uint8Array | undefined {
    const record = this.#open(i);
    const ranges: number[] = [];
    while (record.next(0x32)) {
      ranges.push(record.pos, record.valueEnd);
      record.pos = record.valueEnd;
    }
    return merged(this.bytes, ranges);
  }

  /** A copy of record `i`, its tail included. */
  record(i: number): Uint8Array {
    const start = this.starts[i]!;
    const length = this.ends[i]! - start;
    const copy = new Uint8Array(length + this.tail.length);
    copy.set(this.bytes.subarray(start, start + length));
    copy.set(this.tail, length);
    return copy;
  }

  /** All metadata of record `i`. */
  metadata(i: number): Map<string, string> {
    return this.#metadata.all(this.#open(i));
  }

  /** The metadata of record `i` under one key. Other entries are not decoded. */
  metadataValue(i: number, key: string): string | undefined {
    return this.#metadata.value(this.#open(i), key);
  }

  /** The same as a view of the buffer. That is faster if each record has another value. */
  metadataBytes(i: number, key: string): Uint8Array | undefined {
    return this.#metadata.bytes(this.#open(i), key);
  }

  /** The reader, moved to the fields of record `i`. */
  #open(i: number): FieldReader {
    if (i < 0 || i >= this.count) {
      invariant(false, `no record ${i} of ${this.count}`);
    }
    return this.#within(this.starts[i]!, this.ends[i]!);
  }

  #within(start: number, end: number): FieldReader {
    // Formats the message only on failure, as this runs for every output of a transform.
    if (start < 0 || start > end || end > this.bytes.length) {
      invariant(
        false,
        `no range ${start} to ${end} in ${this.bytes.length} bytes`,
      );
    }
    this.#reader.pos = start;
    this.#reader.end = end;
    return this.#reader;
  }

  /**
   * Adds the next noted record, in any layout. If it goes to `badTexts`, it has an id if that can be
   * read.
   */
  #readNext(badTexts: BadTexts | undefined): void {
    const i = this.ids.add(this.starts[this.count]!);
    const reader = this.#open(i);
    this.recordTypes[i] = "";
    try {
      while (reader.pos < reader.end) this.#readField(i);
      this.hasAllKeys &&= this.idempotencyKey(i).length > 0;
      this.hasBareIds &&= hasBareId(this.#open(i));
    } catch (error) {
      this.hasAllKeys = this.hasBareIds = false;
      if (badTexts === undefined) throw error;
      badTexts.set(i, badTextField(error, this.#open(i), this.ids, i));
    }
  }

  /** Reads the field of record `i` at `pos`. Returns its end, or -1 if `#readNext` must report its fault. */
  readonly #tryField = (i: number, pos: number): number => {
    const reader = this.#within(pos, this.ends[i]!);
    try {
      // The field can be a second id, which replaces the idempotency key.
      if (((this.bytes[pos]! & 0x7f) >> 3) === 1) {
        this.hasAllKeys = this.hasBareIds = false;
      }
      this.#readField(i);
      return reader.pos;
    } catch {
      return -1;
    }
  };

  /** Reads the next field of record `i`, in any layout. */
  #readField(i: number): void {
    const reader = this.#reader;
    const start = reader.pos;
    const tag = reader.field();
    switch (tag) {
      case 0x0a:
        return void this.ids.read(reader, i);
      case 0x12:
        this.recordTypes[i] = this.#recordType.read(reader);
        return;
      case 0x1a:
      case 0x22:
        return reader.skipValue(tag);
      case 0x2a:
        return checkStringEntry(reader);
      case 0x32:
        return checkTimestamp(reader);
      case 0x3a:
        this.hasIngestionTime = true;
        return checkTimestamp(reader);
      case 0xa2:
        return reader.skipText();
      default:
        return reader.skipUnknown(tag, 7, start);
    }
  }

  #addRange(start: number, end: number): void {
    const i = this.#ranges++;
    if (i === this.starts.length) this.#grow(start);
    this.starts[i] = start;
    this.ends[i] = end;
  }

  #grow(offset: number): void {
    const capacity = this.ids.grow(offset);
    this.starts = grown(this.starts, capacity);
    this.ends = grown(this.ends, capacity);
    while (this.recordTypes.length < capacity) this.recordTypes.push("");
  }
}

/** As `RecordView.hasBareIds`, for one record. */
function hasBareId(record: FieldReader): boolean {
  const { pos, end } = record;
  if (!record.next(0x0a) || record.pos !== pos + 2) return false;
  record.end = record.valueEnd;
  if (record.next(0x22)) return false;
  record.end = end;
  return !record.next(0x0a);
}

/** The last value with `tag`, as the last one counts if a field is repeated. */
function lastField(reader: FieldReader, tag: number): Uint8Array | undefined {
  let found: Uint8Array | undefined;
  while (reader.next(tag)) {
    found = reader.buf.subarray(reader.pos, reader.valueEnd);
    reader.pos = reader.valueEnd;
  }
  return found;
}

/** Joins all occurrences of a message field. Protobuf merges them when it reads the result. */
function merged(
  bytes: Uint8Array,
  ranges: readonly number[],
): Uint8Array | undefined {
  if (ranges.length === 0) return undefined;
  if (ranges.length === 2) return bytes.subarray(ranges[0], ranges[1]);
  const writer = new WireWriter();
  for (let i = 0; i < ranges.length; i += 2) {
    writer.raw(bytes.subarray(ranges[i], ranges[i + 1]));
  }
  return writer.finish();
}
