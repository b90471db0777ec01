// Pure: no I/O, no clock, no randomness.
/**
 * Reads the routing fields of serialized records without decoding the rest. The bytes of a record
 * are copied unchanged into the next message, with unknown fields. The view accepts only records
 * that every protobuf reader accepts. Others are a WireError when they are added, so the accessors
 * never throw one. A view does not copy: its buffer must not change while the view, or anything
 * that it returned, is in use.
 */
import { invariant } from "../lib/base/invariant.ts";
import { badTextField, type BadTexts } from "./bad_texts.ts";
import { FieldReader } from "./field_reader.ts";
import { grown, RecordIds } from "./record_ids.ts";
import { MetadataReader } from "./metadata_reader.ts";
import {
  checkStringEntry,
  checkTimestamp,
  checkWatermark,
  isUsualEntry,
} from "./shape.ts";
import { cachedText, RepeatedText } from "./text_cache.ts";
import { varintSize, WireWriter } from "./wire_writer.ts";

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
  readonly ids: RecordIds = new RecordIds();
  readonly recordTypes: string[] = [];
  /** RecordBatch.batch_id of the batch that was read last. */
  batchId = "";
  readonly #recordType: RepeatedText = new RepeatedText();
  readonly #reader: FieldReader = new FieldReader(empty);
  readonly #metadata: MetadataReader = new MetadataReader();

  /** How many records there are. */
  get count(): number {
    return this.ids.count;
  }

  /** Removes all records and switches to `bytes`. The columns keep their memory. */
  reset(bytes: Uint8Array): this {
    this.bytes = bytes;
    this.#reader.reset(bytes);
    this.batchId = "";
    this.packed = true;
    this.tail = empty;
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
        if (badTexts === undefined) this.#walk(reader.valueEnd);
        else this.#walkAny(reader.valueEnd, badTexts);
      } else if (tag === 0x0a) {
        this.batchId = cachedText(this.bytes, reader.pos, reader.valueEnd);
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
    this.packed = false;
    if (badTexts === undefined) this.#walk(end);
    else this.#walkAny(end, badTexts);
    return this;
  }

  /** Whether a record has no source id. */
  get hasNameless(): boolean {
    const { sourceIds, count } = this.ids;
    let last: string | undefined;
    for (let i = 0; i < count; i++) {
      // Most records have the same string object as the previous one, which is fast to compare.
      if (sourceIds[i] === last) continue;
      last = sourceIds[i];
      if (last === "") return true;
    }
    return false;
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
   * Like `#walk`, but also adds a record with a text that is not UTF-8. It has an id if that can be
   * read.
   */
  #walkAny(end: number, badTexts: BadTexts): void {
    const outer = this.#reader.end;
    try {
      this.#walk(end);
    } catch (error) {
      const i = this.count - 1;
      const field = badTextField(error, this.#open(i), this.ids, i);
      badTexts.set(i, field);
      this.#reader.end = outer;
    }
  }

  /**
   * Adds the Record from the position of the reader to `end`. In the common case, the position is
   * in local variables. Keeping it in the reader took 5 % longer.
   */
  #walk(end: number): void {
    const { bytes, ids } = this;
    const reader = this.#reader;
    const outer = reader.end;
    const first = reader.pos;
    let pos = ids.addUsual(reader, first, end);
    if (pos < 0) {
      ids.add(first);
      pos = first;
    }
    const i = this.#add(first, end);
    reader.end = end;
    while (pos < end) {
      const start = pos;
      let tag = bytes[start]!;
      let valueEnd = 0;
      // The common case of `FieldReader.field()`, inlined.
      let length = 0x4000;
      pos = start + 2;
      if (pos < end && (tag & 0x87) === 2 && tag > 7) {
        length = bytes[start + 1]!;
        if (length > 127) length = length & 127 | bytes[pos++]! << 7;
      }
      if (length < 0x4000 && length <= end - pos) valueEnd = pos + length;
      else {
        reader.pos = start;
        tag = reader.field();
        pos = reader.pos;
        valueEnd = reader.valueEnd;
      }
      switch (tag) {
        case 0x0a:
          ids.read(reader.at(pos, valueEnd), i);
          break;
        case 0x12:
          this.recordTypes[i] = this.#recordType.read(reader, pos, valueEnd);
          break;
        case 0x1a:
        case 0x22:
          break;
        case 0x2a:
          if (!isUsualEntry(reader, pos, valueEnd)) {
            checkStringEntry(reader.at(pos, valueEnd));
          }
          break;
        case 0x32:
        case 0x3a:
          checkTimestamp(reader.at(pos, valueEnd));
          break;
        default:
          reader.at(pos, valueEnd).skipUnknown(tag, 7, start);
          valueEnd = reader.pos;
      }
      pos = valueEnd;
    }
    reader.pos = end;
    reader.end = outer;
  }

  /** Adds the range of the record whose id was just added. Returns its index. */
  #add(start: number, end: number): number {
    const i = this.ids.count - 1;
    if (i === this.starts.length) {
      const capacity = this.ids.partitions.length;
      this.starts = grown(this.starts, capacity);
      this.ends = grown(this.ends, capacity);
    }
    this.starts[i] = start;
    this.ends[i] = end;
    this.recordTypes[i] = "";
    return i;
  }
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
