/**
 * Makes the object that a function gets for a record, and serializes the records that it returns. The
 * codec remembers the values that it has given out. A field that still has them is copied as bytes. The
 * router has checked that all texts are UTF-8.
 */
import { FieldReader } from "../../../proto/field_reader.ts";
import type { Record, RecordId } from "../../../proto/messages/common.ts";
import type { Timestamp } from "../../../proto/messages/google.ts";
import { decodeUtf8 } from "../../../proto/utf8.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import { ByteWriter } from "../../core/records/byte_writer.ts";
import { markAfter, noNulls } from "../../core/records/cell_marks.ts";
import { checkedPayload } from "../../core/records/output_rules.ts";
import {
  changeEntry,
  isNoticePayload,
} from "../../core/records/table_change.ts";
import {
  defineField,
  isPlainObject,
  type Output,
  type Payload,
  ViewedRecord,
} from "../../core/records/payload_views.ts";
import {
  writeChangedField,
  writeMetadata,
  writeValue,
} from "./changed_fields.ts";

const changeEntries: ReadonlySet<string> = new Set(Object.values(changeEntry));

/** A value, and the range that it was decoded from. The next record often has the same bytes. */
class Decoded<T> {
  start = 0;
  length = 0;
  constructor(public value: T) {}

  /** Returns true if the reader's field has other bytes. The caller must then set `value`. */
  moveTo(reader: FieldReader): boolean {
    const { pos } = reader;
    const length = reader.valueEnd - pos;
    if (length === this.length && reader.sameBytes(pos, this.start, length)) {
      return false;
    }
    this.start = pos;
    this.length = length;
    return true;
  }
}

/** An entry of the metadata. Its name often stays when its value changes. */
class DecodedEntry extends Decoded<string> {
  name = "";
  readonly lastName = new Decoded("");
  constructor() {
    super("");
  }
}

export class RecordCodec {
  readonly #batch: BatchView;
  readonly #reader: FieldReader;
  readonly #buffer: ArrayBufferLike;
  readonly #offset: number;
  readonly #empty: Uint8Array = new Uint8Array(0);
  readonly #sourceId = new Decoded("");
  readonly #type = new Decoded("");
  readonly #eventTime = new Decoded<Timestamp>({ seconds: 0n, nanos: 0 });
  readonly #ingestionTime = new Decoded<Timestamp>({ seconds: 0n, nanos: 0 });
  readonly #entries: DecodedEntry[] = [];
  // The record that was read last. The function gets copies of the id and the times.
  #entryCount = 0;
  #original!: Record & { id: RecordId };
  #givenId!: RecordId;
  #cells: string | undefined;
  #start = 0;
  /** The number and the end of each serialized field, in turn. */
  readonly #fields: number[] = [];
  #fieldCount = 0;

  constructor(batch: BatchView) {
    this.#batch = batch;
    this.#reader = new FieldReader(batch.bytes);
    this.#buffer = batch.bytes.buffer;
    this.#offset = batch.bytes.byteOffset;
  }

  read(i: number): ViewedRecord {
    const batch = this.#batch, reader = this.#reader, empty = this.#empty;
    const id = {
      sourceId: "",
      partition: 0,
      sequenceNumber: 0n,
      idempotencyKey: empty,
    };
    const metadata = {};
    let recordType = "", key = empty, payload = empty;
    let eventTime, ingestionTime;
    let count = this.#entryCount = 0;
    reader.pos = this.#start = batch.records.starts[i]!;
    for (const end = batch.records.ends[i]!; reader.pos < end;) {
      const tag = reader.field();
      if (tag === 0x0a) this.#readId(id);
      else if (tag === 0x12) recordType = this.#text(this.#type);
      else if (tag === 0x1a) key = this.#bytes();
      else if (tag === 0x22) payload = this.#bytes();
      else if (tag === 0x2a) this.#readEntry(metadata);
      else if (tag === 0x32) eventTime = this.#time(this.#eventTime, eventTime);
      else if (tag === 0x3a) {
        ingestionTime = this.#time(this.#ingestionTime, ingestionTime);
      } else reader.skipValue(tag);
      this.#fields[count++] = Math.min(tag >>> 3, 8);
      this.#fields[count++] = reader.pos;
    }
    this.#fieldCount = count;
    this.#cells = batch.cells(i);
    this.#original = {
      id,
      recordType,
      key,
      payload,
      metadata,
      eventTime,
      ingestionTime,
    };
    const record = new ViewedRecord(
      this.#original,
      batch,
      batch.payloads.starts[i],
    );
    const { sourceId, partition, sequenceNumber, idempotencyKey } = id;
    this.#givenId = id;
    this.#original.id = { sourceId, partition, sequenceNumber, idempotencyKey };
    record.eventTime = copyOf(eventTime);
    record.ingestionTime = copyOf(ingestionTime);
    return record;
  }

  /** True if the last record tells a mirror about a table. */
  get isNotice(): boolean {
    const { metadata, payload } = this.#original;
    return changeEntry.notice in metadata && isNoticePayload(payload);
  }

  /** Adds an output of the last record to a RecordBatch. Throws if the output is invalid. */
  write(out: ByteWriter, output: Output, origin: ViewedRecord): void {
    const payload = checkedPayload(output, origin);
    const given = output.id;
    const id = given === this.#givenId || given == null ||
        isPlainObject(given) && !given.sourceId
      ? this.#givenId
      : given;
    const changed = this.#changes(output, id, payload);
    const { view } = this.#batch, fields = this.#fields;
    // Most records need two bytes for their length.
    const start = out.byte(0x12).byte(0).byte(0).length;
    let from = this.#start, to = from, unwritten = changed;
    // Changed fields are put between the others by their numbers, as readers are fastest then.
    for (let n = 0; n <= this.#fieldCount; n += 2) {
      const isEnd = n === this.#fieldCount;
      const bit = 1 << (isEnd ? 8 : fields[n]!);
      if (isEnd || changed & bit || unwritten & bit - 1) {
        out.range(view, from, to);
        from = changed & bit ? fields[n + 1]! : to;
        for (; unwritten & 2 * bit - 1; unwritten &= unwritten - 1) {
          const field = 31 - Math.clz32(unwritten & -unwritten);
          if (field === 4) writePayload(out, payload);
          else if (field === 5) writeMetadata(out, output, this.#keptEntries());
          else writeChangedField(out, field, output, id);
        }
      }
      if (!isEnd) to = fields[n + 1]!;
    }
    if (changed & 1 << 4) this.#markAgain(out, payload);
    closeRecord(out, start);
  }

  /** Adds a second field `cells` if the first is wrong for the payload. The last one counts. */
  #markAgain(out: ByteWriter, payload: Payload): void {
    const mark = this.#cells;
    if (mark === undefined || mark === noNulls) return;
    const bytes = payload instanceof ByteWriter
      ? payload.written
      : typeof payload === "string"
      ? new TextEncoder().encode(payload)
      : payload;
    const after = markAfter(mark, this.#original.payload, bytes);
    if (after !== mark) writeValue(out.byte(0xa2), 0x01, after);
  }

  /** The entries that a mirror needs, and that an output therefore keeps. */
  #keptEntries(): Record["metadata"] | undefined {
    const entries = this.#entries;
    let kept: Record["metadata"] | undefined;
    for (let n = 0; n < this.#entryCount; n++) {
      const { name, value } = entries[n]!;
      if (changeEntries.has(name)) (kept ??= {})[name] = value;
    }
    return kept;
  }

  /** The changed fields, as one bit for each field number. */
  #changes(output: Output, id: unknown, payload: Payload): number {
    const original = this.#original;
    return (id === this.#givenId && isSameId(this.#givenId, original.id)
      ? 0
      : 1 << 1) |
      (output.recordType === original.recordType ? 0 : 1 << 2) |
      (output.key === original.key ? 0 : 1 << 3) |
      (payload === original.payload ? 0 : 1 << 4) |
      (output.metadata === original.metadata &&
          this.#hasEntries(original.metadata)
        ? 0
        : 1 << 5) |
      (isSameTime(output.eventTime, original.eventTime) ? 0 : 1 << 6) |
      (isSameTime(output.ingestionTime, original.ingestionTime) ? 0 : 1 << 7);
  }

  #hasEntries(metadata: Record["metadata"]): boolean {
    const entries = this.#entries;
    let n = 0;
    for (const name in metadata) {
      if (n === this.#entryCount) return false;
      const entry = entries[n++]!;
      if (name !== entry.name || metadata[name] !== entry.value) return false;
    }
    return n === this.#entryCount;
  }

  #readId(id: RecordId): void {
    const reader = this.#reader;
    for (const end = reader.valueEnd; reader.pos < end;) {
      const tag = reader.field();
      if (tag === 0x0a) id.sourceId = this.#text(this.#sourceId);
      else if (tag === 0x10) id.partition = reader.uint32();
      else if (tag === 0x18) id.sequenceNumber = reader.uint64();
      else if (tag === 0x22) id.idempotencyKey = this.#bytes();
      else reader.skipValue(tag);
    }
  }

  #readEntry(metadata: Record["metadata"]): void {
    const reader = this.#reader;
    const end = reader.valueEnd;
    const entry = this.#entries[this.#entryCount++] ??= new DecodedEntry();
    if (entry.moveTo(reader)) {
      entry.name = entry.value = "";
      while (reader.pos < end) {
        const tag = reader.field();
        if (tag === 0x0a) entry.name = this.#text(entry.lastName);
        else if (tag === 0x12) entry.value = this.#newText();
        else reader.skipValue(tag);
      }
    }
    reader.pos = end;
    const { name, value } = entry;
    if (name === "__proto__") defineField(metadata, name, value);
    else metadata[name] = value;
  }

  /** Protobuf merges a repeated time into the `earlier` one. */
  #time(last: Decoded<Timestamp>, earlier: Timestamp | undefined): Timestamp {
    const reader = this.#reader;
    const end = reader.valueEnd;
    if (!earlier && !last.moveTo(reader)) {
      reader.pos = end;
      return last.value;
    }
    const time = copyOf(earlier) ?? (last.value = { seconds: 0n, nanos: 0 });
    while (reader.pos < end) {
      const tag = reader.field();
      if (tag === 0x08) time.seconds = reader.int64();
      else if (tag === 0x10) time.nanos = reader.int32();
      else reader.skipValue(tag);
    }
    return time;
  }

  #text(last: Decoded<string>): string {
    const reader = this.#reader;
    if (last.moveTo(reader)) last.value = this.#newText();
    reader.pos = reader.valueEnd;
    return last.value;
  }

  #newText(): string {
    const reader = this.#reader;
    return decodeUtf8(reader.buf, reader.pos, reader.pos = reader.valueEnd)!;
  }

  #bytes(): Uint8Array {
    const { pos, valueEnd } = this.#reader;
    this.#reader.pos = valueEnd;
    return new Uint8Array(this.#buffer, this.#offset + pos, valueEnd - pos);
  }
}

/** The `transform_config` of a serialized ProcessBatchRequest. */
export function configOf(request: Uint8Array): Record["metadata"] {
  const config = {};
  for (const reader = new FieldReader(request); reader.next(0x1a);) {
    const texts = ["", ""];
    for (
      const end = reader.valueEnd;
      reader.pos < end;
      reader.pos = reader.valueEnd
    ) {
      const at = reader.field() === 0x0a ? 0 : 1;
      texts[at] = decodeUtf8(request, reader.pos, reader.valueEnd)!;
    }
    defineField(config, texts[0]!, texts[1]);
  }
  return config;
}

function writePayload(out: ByteWriter, payload: Payload): void {
  if (payload instanceof ByteWriter) {
    out.byte(0x22).varint(payload.length).range(
      payload.view,
      0,
      payload.length,
    );
  } else writeValue(out, 0x22, payload);
}

/** Writes the length of a record into the two bytes before `start`, or moves the record. */
function closeRecord(out: ByteWriter, start: number): void {
  const size = out.length - start;
  if (size >= 128 && size < 16_384) {
    out.bytes[start - 2] = size | 128;
    out.bytes[start - 1] = size >> 7;
  } else {
    out.bytes.copyWithin(start - 1, start, out.length--);
    out.close(start - 1);
  }
}

function copyOf(time: Timestamp | undefined): Timestamp | undefined {
  return time && { seconds: time.seconds, nanos: time.nanos };
}

function isSameId(id: RecordId, original: RecordId): boolean {
  return id.sourceId === original.sourceId &&
    id.partition === original.partition &&
    id.sequenceNumber === original.sequenceNumber &&
    id.idempotencyKey === original.idempotencyKey;
}

function isSameTime(given: unknown, original: Timestamp | undefined): boolean {
  const time = given as Timestamp | undefined;
  if (original === undefined) return time === undefined;
  return time?.seconds === original.seconds && time.nanos === original.nanos;
}
