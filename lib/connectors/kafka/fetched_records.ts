/**
 * Turns the fetched bytes of one partition into events, one event at a time. Only committed messages
 * after the cursor count. A compressed batch is unpacked when its turn comes, and not before.
 */
import { Buffer, isUtf8 } from "node:buffer";
import { crc32cIn } from "../../base/crc32c.ts";
import { messageOf } from "../../base/errors.ts";
import {
  BatchBuilder,
  NumberedFields,
  sharedFields,
} from "../../core/records/batch_builder.ts";
import { type ByteWriter, viewOf } from "../../core/records/byte_writer.ts";
import { tombstoneName } from "../../core/records/tombstone.ts";
import type { ReadEvent, StageName } from "../shared/contract/contract.ts";
import { type Header, needsList } from "../shared/contract/repeated_names.ts";
import { sourceKey } from "../shared/source/source_key.ts";
import type { SourceOptions } from "./definition.ts";
import { cursors, OffsetRuns } from "./event_cursors.ts";
import type { AbortedTransaction, FetchedMessages } from "./fetch_request.ts";
import {
  attribute,
  batchAt,
  batchEnd,
  binaryPrefix,
  emptyKeyName,
  escapePrefix,
  headerListName,
  int64At,
  ownPrefix,
  unreadableWayOut,
} from "./message_format.ts";
import {
  cursorOf,
  cursorStart,
  needsMarks,
  type Position,
  positionAfter,
} from "./position.ts";
import { codecs, compressions } from "./wire/compression.ts";

/** Records and bytes of one event of a read. More go into the next event. With their ids they fit one batch. */
const kafkaEventRecords = 2_000;
const kafkaEventBytes = 896 * 1024;
/** Headers of a message whose names are compared as bytes, to find a repeated one. With more, all are decoded. */
const kafkaComparedHeadersMax = 16;

/** The end of the year 9999, which is the latest time of a record. */
const timeMsMax = 253_402_300_799_999;
const tombstone = sharedFields({ metadata: { [tombstoneName]: "true" } });
const emptyKey = sharedFields({ metadata: { [emptyKeyName]: "true" } });
const noBytes: Uint8Array = new Uint8Array(0);
const noView = viewOf(noBytes);

export class FetchedRecords {
  /** The mark of the last record so far. */
  mark: string | undefined;
  /** The start and the size of each header name of the message so far. */
  readonly #names: number[] = [];
  readonly #origin: string;
  readonly #hasMarks: boolean;
  readonly #keepsTombstones: boolean;
  readonly #fields: NumberedFields;
  readonly #keyStartOf: (epoch: number) => DataView;
  #keyStart = noView;
  #epoch = NaN;
  /** The latest time in the event, and its range in the column `fields`. */
  readonly #lastTime = { ms: NaN, start: 0, end: 0 };

  /** The fetched batches, the start of the open one, and the start of the next one. */
  #batches = noView;
  #head = 0;
  #nextHead = 0;
  #fromOffset = 0;
  /** The aborted transactions that have not begun, the latest first, and the producers of the others. */
  #aborted: AbortedTransaction[] = [];
  readonly #aborting = new Set<bigint>();
  /** The position that a progress event must still report. */
  #unreported: Position | undefined;

  /** The unpacked messages of the open batch, the position in them, and the number of unread ones. */
  #bytes = noBytes;
  #view = noView;
  #at = 0;
  #left = 0;

  constructor(
    { topic, tombstones, record_type: recordType }: SourceOptions,
    stage: StageName,
    partition: number,
    origin: string,
  ) {
    const metadata = {
      "kafka.topic": topic,
      "kafka.partition": `${partition}`,
    };
    this.#origin = origin;
    this.#hasMarks = needsMarks(origin);
    this.#keepsTombstones = tombstones === "keep";
    this.#fields = new NumberedFields({ recordType, metadata }, "kafka.offset");
    this.#keyStartOf = (epoch) =>
      viewOf(sourceKey(stage, `${partition}/${cursorStart(origin, epoch)}`));
  }

  /** Starts with the next answer. Its first batch can begin before `from`. */
  load(
    { bytes, length, next, aborted }: FetchedMessages,
    from: Position,
  ): void {
    this.#batches = new DataView(bytes.buffer, bytes.byteOffset, length);
    this.#nextHead = 0;
    this.#fromOffset = from.offset;
    this.#aborted = aborted.toSorted((a, b) => b.firstOffset - a.firstOffset);
    if (this.#aborting.size > 0) this.#aborting.clear();
    this.#unreported = next;
  }

  /** False when an event has had the cursor after the last batch. */
  get hasNext(): boolean {
    return this.#unreported !== undefined;
  }

  /** The unpacked size of a batch that is too large for one event, until its last event. Else 0. */
  get openBytes(): number {
    return this.#bytes.length;
  }

  next(): ReadEvent {
    const batch = new BatchBuilder();
    const offsets = new OffsetRuns();
    this.#lastTime.ms = NaN;
    if (this.#left > 0) this.#readMessages(batch, offsets);
    else this.#readBatches(batch, offsets);
    const end = positionAfter(this.#batches, this.#head);
    const reached = offsets.last ?? end.offset;
    if (this.#left === 0 && reached === this.#unreported!.offset) {
      this.#unreported = undefined;
      this.#batches = noView;
    }
    if (this.#left === 0) {
      this.#bytes = noBytes;
      this.#view = noView;
    }
    if (batch.count > 0) {
      this.mark = offsets.markAt(batch.count - 1);
      const cursorAfter = cursors(this.#origin, this.#epoch, offsets);
      return { kind: "records", batch, cursorAfter };
    }
    batch.release();
    const cursor = cursorOf(this.#origin, { ...end, mark: this.mark });
    return { kind: "progress", cursor };
  }

  /** Reads batches of one epoch while they are likely to fit the event, so that few batches are split. */
  #readBatches(batch: BatchBuilder, offsets: OffsetRuns): void {
    const view = this.#batches;
    let unpackedBytes = 0;
    while (
      this.#left === 0 && this.#nextHead < view.byteLength &&
      unpackedBytes < kafkaEventBytes && this.#nextFits(batch)
    ) {
      const epoch = view.getInt32(this.#nextHead + batchAt.leaderEpoch);
      if (epoch !== this.#epoch) {
        if (batch.count > 0) return;
        this.#epoch = epoch;
        this.#keyStart = this.#keyStartOf(epoch);
      }
      this.#head = this.#nextHead;
      this.#nextHead = batchEnd(view, this.#head);
      const attributes = view.getInt16(this.#head + batchAt.attributes);
      if (!this.#isCommitted(attributes)) continue;
      this.#left = view.getUint32(this.#head + batchAt.count);
      if (this.#left === 0) continue;
      this.#unpack(attributes & attribute.compression);
      unpackedBytes += this.#bytes.length;
      this.#readMessages(batch, offsets);
    }
  }

  /** Takes the messages of the next batch to be as large as the records of the event. */
  #nextFits(batch: BatchBuilder): boolean {
    if (batch.count === 0) return true;
    const count = batch.count +
      this.#batches.getUint32(this.#nextHead + batchAt.count);
    return count <= kafkaEventRecords &&
      batch.byteLength() / batch.count * count <= kafkaEventBytes;
  }

  /**
   * The broker also sends the batches of aborted transactions, with a list of their first offsets.
   * Such a transaction lasts until the next control batch of its producer.
   */
  #isCommitted(attributes: number): boolean {
    if (!(attributes & (attribute.transactional | attribute.control))) {
      return true;
    }
    const { offset } = positionAfter(this.#batches, this.#head);
    while ((this.#aborted.at(-1)?.firstOffset ?? offset) < offset) {
      this.#aborting.add(this.#aborted.pop()!.producerId);
    }
    const producer = this.#batches.getBigInt64(this.#head + batchAt.producerId);
    if (!(attributes & attribute.control)) return !this.#aborting.has(producer);
    this.#aborting.delete(producer);
    return false;
  }

  #unpack(compression: number): void {
    const { buffer, byteOffset } = this.#batches;
    const start = this.#head + batchAt.messages;
    const size = this.#nextHead - start;
    const stored = new Uint8Array(buffer, byteOffset + start, size);
    const name = compressions[compression];
    if (!name) throw this.#fault(`has the unknown compression ${compression}`);
    try {
      this.#bytes = codecs[name].unpack(stored);
    } catch (error) {
      throw this.#fault(`cannot be unpacked as ${name}: ${messageOf(error)}`);
    }
    this.#view = viewOf(this.#bytes);
    this.#at = 0;
  }

  /** Reads the open batch until it ends or the event is full. */
  #readMessages(batch: BatchBuilder, offsets: OffsetRuns): void {
    const batches = this.#batches, head = this.#head;
    const firstOffset = int64At(batches, head + batchAt.firstOffset);
    const deltaMax = batches.getInt32(head + batchAt.lastOffsetDelta);
    const hasOneTime = batches.getInt16(head + batchAt.attributes) &
      attribute.appendTime;
    const firstMs = int64At(
      batches,
      head + (hasOneTime ? batchAt.latestTime : batchAt.firstTime),
    );
    const { key, payload, fields } = batch;
    while (
      this.#left > 0 && batch.count < kafkaEventRecords &&
      key.length + payload.length + fields.length < kafkaEventBytes
    ) {
      const end = this.#size(this.#bytes.length) + this.#at;
      // The first byte has attributes, of which none is defined.
      const timeAt = ++this.#at;
      let ms = firstMs + this.#integer();
      if (hasOneTime) ms = firstMs;
      else if (this.#at - timeAt > 7) ms = this.#distantTime(timeAt);
      const delta = this.#integer(), offset = firstOffset + delta;
      if (!(delta >= 0 && delta <= deltaMax)) throw this.#fault("is damaged");
      const start = this.#at;
      if (offset >= this.#fromOffset && this.#add(batch, offset, ms, end)) {
        offsets.add(offset + 1);
        if (this.#hasMarks) {
          // Compaction changes neither these bytes nor the time.
          const sum = crc32cIn(this.#view, start, end, ms);
          batch.idempotencyKey.byte(0x7e).decimal(sum);
          offsets.sums.push(sum);
        }
        batch.end();
      }
      if (this.#at > end) throw this.#fault("is damaged");
      this.#at = end;
      this.#left--;
    }
  }

  /** Adds the parts of the message whose key comes next. Returns false for a tombstone that is skipped. */
  #add(batch: BatchBuilder, offset: number, ms: number, end: number): boolean {
    const keySize = this.#size(end);
    const keyStart = this.#skip(keySize), keyEnd = this.#at;
    const valueSize = this.#size(end);
    if (valueSize < 0 && !this.#keepsTombstones) return false;
    const { fields } = batch;
    batch.key.range(this.#view, keyStart, keyEnd);
    batch.payload.range(this.#view, this.#skip(valueSize), this.#at);
    batch.idempotencyKey.range(this.#keyStart, 0, this.#keyStart.byteLength)
      .decimal(offset + 1);
    this.#fields.write(fields, offset);
    if (valueSize < 0) fields.raw(tombstone);
    if (keySize === 0) fields.raw(emptyKey);
    const count = this.#size(end), headersStart = this.#at;
    let isPlain = true;
    for (let n = 0; n < count; n++) {
      if (!this.#addHeader(fields, end, n)) isPlain = false;
    }
    if (!isPlain) this.#addHeaderList(fields, headersStart, end, count);
    if (ms >= 0 && ms <= timeMsMax) this.#addTime(batch, ms);
    return true;
  }

  /** In a busy partition, most messages have the time of the previous one. */
  #addTime(batch: BatchBuilder, ms: number): void {
    const { fields } = batch, last = this.#lastTime;
    if (ms === last.ms) fields.range(fields.view, last.start, last.end);
    else {
      const seconds = Math.floor(ms / 1_000);
      last.ms = ms;
      last.start = fields.length;
      batch.eventTime(seconds, (ms - seconds * 1_000) * 1_000_000 | 0);
      last.end = fields.length;
    }
  }

  /**
   * Writes a metadata entry. Of entries with the same name, protobuf keeps the last. Returns false if the message
   * may need the list of its headers.
   */
  #addHeader(fields: ByteWriter, end: number, n: number): boolean {
    const bytes = this.#bytes, view = this.#view;
    const nameStart = this.#skip(this.#size(end)), nameEnd = this.#at;
    const valueSize = this.#size(end);
    const valueStart = this.#skip(valueSize), valueEnd = this.#at;
    const isBinary = !isText(bytes, valueStart, valueEnd);
    const entry = fields.open(0x2a);
    const name = fields.open(0x0a);
    if (isBinary) fields.text(binaryPrefix);
    else if (isOwnName(bytes, nameStart, nameEnd)) fields.text(escapePrefix);
    if (isText(bytes, nameStart, nameEnd)) {
      fields.range(view, nameStart, nameEnd);
    } else {
      fields.text(Buffer.from(bytes.subarray(nameStart, nameEnd)).toString());
    }
    const value = fields.close(name).open(0x12);
    if (isBinary) fields.text(bytes.subarray(valueStart, valueEnd).toBase64());
    else fields.range(view, valueStart, valueEnd);
    fields.close(value).close(entry);
    return n < kafkaComparedHeadersMax &&
      this.#isNewName(nameStart, nameEnd - nameStart, n) && valueSize >= 0;
  }

  /** Notes the name of header `n`, and compares it with those before it. */
  #isNewName(start: number, size: number, n: number): boolean {
    const names = this.#names;
    names[2 * n] = start;
    names[2 * n + 1] = size;
    for (let at = 0; at < 2 * n; at += 2) {
      if (names[at + 1] === size && this.#isSame(names[at]!, start, size)) {
        return false;
      }
    }
    return true;
  }

  #isSame(one: number, other: number, size: number): boolean {
    const bytes = this.#bytes;
    for (let at = size - 1; at >= 0; at--) {
      if (bytes[one + at] !== bytes[other + at]) return false;
    }
    return true;
  }

  /** Reads the headers again, from `start`. */
  #addHeaderList(
    fields: ByteWriter,
    start: number,
    end: number,
    count: number,
  ): void {
    this.#at = start;
    const headers = Array.from({ length: count }, () => this.#readHeader(end));
    if (!needsList(headers)) return;
    const metadata = { [headerListName]: JSON.stringify(headers) };
    fields.raw(sharedFields({ metadata }));
  }

  /** The name and the value are those of the header's metadata entry. */
  #readHeader(end: number): Header {
    const name = this.#readPart(end)?.toString() ?? "";
    const value = this.#readPart(end);
    if (value && !isUtf8(value)) return [binaryPrefix + name, value.toBase64()];
    const prefix = name.startsWith(ownPrefix) ? escapePrefix : "";
    return [prefix + name, value && value.toString()];
  }

  #readPart(end: number): Buffer | null {
    const size = this.#size(end), start = this.#skip(size);
    return size < 0 ? null : Buffer.from(this.#bytes.subarray(start, this.#at));
  }

  /** Reads a zigzag varint. */
  #integer(): number {
    const bytes = this.#bytes;
    let byte = bytes[this.#at++]!;
    const isNegative = byte & 1;
    let value = (byte & 127) >> 1;
    for (let factor = 64; byte > 127; factor *= 128) {
      byte = bytes[this.#at++]!;
      value += (byte & 127) * factor;
    }
    return isNegative ? -value - 1 : value;
  }

  /** Reads the size of a part that must end by `end`. It is -1 for null. */
  #size(end: number): number {
    const size = this.#integer();
    if (size >= -1 && this.#at + size <= end) return size | 0;
    throw this.#fault("is damaged");
  }

  /** Moves to the end of a part, and returns its start. */
  #skip(size: number): number {
    const start = this.#at;
    if (size > 0) this.#at += size;
    return start;
  }

  /** A valid time that follows a time in nanoseconds has a distance that a number would round. */
  #distantTime(start: number): number {
    const zigzag = this.#bytes.subarray(start, this.#at)
      .reduceRight((sum, byte) => sum << 7n | BigInt(byte & 127), 0n);
    const first = this.#batches.getBigInt64(this.#head + batchAt.firstTime);
    return Number(first + (zigzag >> 1n ^ -(zigzag & 1n)));
  }

  #fault(what: string): Error {
    const offset = int64At(this.#batches, this.#head + batchAt.firstOffset);
    return new Error(
      `the batch at offset ${offset} ${what}. ${unreadableWayOut}`,
    );
  }
}

function isOwnName(bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start < ownPrefix.length) return false;
  for (let i = 0; i < ownPrefix.length; i++) {
    if (bytes[start + i] !== ownPrefix.charCodeAt(i)) return false;
  }
  return true;
}

function isText(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) {
    if (bytes[at]! > 127) return isUtf8(bytes.subarray(at, end));
  }
  return true;
}
