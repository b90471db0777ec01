// Pure: no I/O, no clock, no randomness.
/**
 * Changes serialized records without decoding them. The result is a serialized RecordBatch.
 *
 * A record never gets a second `id`. The specification merges the two, but protobufjs 7 keeps only
 * the last one.
 */
import { FieldReader, varintSize } from "./field_reader.ts";
import { rewrittenBytesKept } from "./limits.ts";
import { type RecordRanges, withBytes } from "./record_join.ts";
import { grown } from "./record_ids.ts";

/** RecordBatch.records */
const recordTag = 0x12;
/** Record.id */
const idTag = 0x0a;
/** RecordId.idempotency_key. The fields with lower numbers are the identity. */
const keyTag = 0x22;
/** RecordId.tag */
const tagTag = 0xa0;
const none = new Uint8Array(0);

// Shared by all rewriters. Nothing waits while it uses them.
const reader = new FieldReader(none);
/** Starts and ends of the fields that a record keeps, in its id and outside of it. */
const keptInId: number[] = [];
const keptOutside: number[] = [];

/** A part of RecordId. */
type IdPart = "identity" | "key" | "tag";

/** Rewritten records, in order. */
export class RecordRewriter implements RecordRanges {
  /** The output buffer. Only the first `length` bytes are valid. */
  bytes: Uint8Array = new Uint8Array(1024);
  length = 0;
  readonly packed: boolean = true;
  readonly tail: Uint8Array = new Uint8Array(0);
  count = 0;
  /** Ranges of the records, without tag and length. */
  starts: Uint32Array = new Uint32Array(64);
  ends: Uint32Array = new Uint32Array(64);

  /** Removes all records and reuses the buffer, as `batch()` returns a copy. */
  reset(): void {
    if (this.bytes.length > rewrittenBytesKept) {
      this.bytes = new Uint8Array(1024);
    }
    this.length = this.count = 0;
  }

  /** Adds record `i` of `from`, with serialized entries of metadata. They replace earlier ones. */
  add(from: RecordRanges, i: number, metadata: Uint8Array = none): void {
    const records = withBytes(from);
    const start = records.starts[i]!;
    const end = records.ends[i]!;
    this.#open(end - start + records.tail.length + metadata.length);
    this.#write(records.bytes.subarray(start, end));
    this.#write(records.tail);
    this.#write(metadata);
  }

  /** Adds record `i` of `from` with this idempotency key. */
  addWithKey(from: RecordRanges, i: number, key: Uint8Array): void {
    const records = withBytes(from);
    const keyBytes = 1 + varintSize(key.length) + key.length;
    this.#openId(records, i, "key", keyBytes);
    this.#copy(records.bytes, keptInId);
    this.#writeHead(keyTag, key.length);
    this.#write(key);
    this.#copy(records.bytes, keptOutside);
    this.#write(records.tail);
  }

  /** Adds record `i` of `from` with another source, partition and number, as serialized fields of RecordId. */
  addWithIdentity(
    from: RecordRanges,
    i: number,
    identity: Uint8Array,
  ): void {
    const records = withBytes(from);
    this.#openId(records, i, "identity", identity.length);
    this.#write(identity);
    this.#copy(records.bytes, keptInId);
    this.#copy(records.bytes, keptOutside);
    this.#write(records.tail);
  }

  /** Adds record `i` of `from` with this tag in its id, or with none for 0. */
  addWithTag(from: RecordRanges, i: number, tag: number): void {
    const records = withBytes(from);
    this.#openId(records, i, "tag", tag === 0 ? 0 : 2 + varintSize(tag));
    this.#copy(records.bytes, keptInId);
    if (tag !== 0) {
      // The number of this field takes two bytes.
      this.bytes[this.length++] = tagTag;
      this.#writeHead(1, tag);
    }
    this.#copy(records.bytes, keptOutside);
    this.#write(records.tail);
  }

  /** The records as a serialized conveyor.common.RecordBatch, in a new buffer. */
  batch(): Uint8Array {
    return this.bytes.slice(0, this.length);
  }

  /** Begins a record and its id, in which `newBytes` take the place of the `replaced` fields. */
  #openId(
    { bytes, starts, ends, tail }: RecordRanges,
    i: number,
    replaced: IdPart,
    newBytes: number,
  ): void {
    findKept(bytes, starts[i]!, ends[i]!, replaced);
    const idBytes = sizeOf(keptInId) + newBytes;
    const otherBytes = sizeOf(keptOutside) + tail.length;
    this.#open(1 + varintSize(idBytes) + idBytes + otherBytes);
    this.#writeHead(idTag, idBytes);
  }

  /** Begins a record of `size` bytes. */
  #open(size: number): void {
    this.#reserve(1 + varintSize(size) + size);
    this.#writeHead(recordTag, size);
    this.starts[this.count] = this.length;
    this.ends[this.count++] = this.length + size;
  }

  #writeHead(tag: number, size: number): void {
    const { bytes } = this;
    bytes[this.length++] = tag;
    let rest = size;
    for (; rest > 127; rest >>>= 7) bytes[this.length++] = rest & 127 | 128;
    bytes[this.length++] = rest;
  }

  #write(bytes: Uint8Array): void {
    this.bytes.set(bytes, this.length);
    this.length += bytes.length;
  }

  #copy(bytes: Uint8Array, ranges: readonly number[]): void {
    for (let n = 0; n < ranges.length; n += 2) {
      this.#write(bytes.subarray(ranges[n], ranges[n + 1]));
    }
  }

  #reserve(size: number): void {
    if (this.length + size > this.bytes.length) {
      const larger = new Uint8Array(
        Math.max(this.length + size, this.bytes.length * 2),
      );
      larger.set(this.bytes.subarray(0, this.length));
      this.bytes = larger;
    }
    if (this.count < this.starts.length) return;
    const capacity = this.starts.length * 2;
    this.starts = grown(this.starts, capacity);
    this.ends = grown(this.ends, capacity);
  }
}

/** Fills `keptInId` and `keptOutside` for the record from `start` to `end`. */
function findKept(
  bytes: Uint8Array,
  start: number,
  end: number,
  replaced: IdPart,
): void {
  keptInId.length = keptOutside.length = 0;
  if (reader.buf !== bytes) reader.reset(bytes);
  reader.pos = start;
  reader.end = end;
  while (reader.pos < end) {
    const field = reader.pos;
    const tag = reader.field();
    if (tag !== idTag) {
      reader.skipValue(tag);
      keep(keptOutside, field, reader.pos);
      continue;
    }
    for (const idEnd = reader.valueEnd; reader.pos < idEnd;) {
      const inner = reader.pos;
      const innerTag = reader.field();
      reader.skipValue(innerTag);
      const isReplaced = replaced === "identity"
        ? innerTag >>> 3 < keyTag >>> 3
        : innerTag === (replaced === "key" ? keyTag : tagTag);
      if (!isReplaced) keep(keptInId, inner, reader.pos);
    }
  }
}

/** Adds a range. Neighbours become one range. */
function keep(ranges: number[], start: number, end: number): void {
  const last = ranges.length - 1;
  if (last > 0 && ranges[last] === start) ranges[last] = end;
  else ranges.push(start, end);
}

function sizeOf(ranges: readonly number[]): number {
  let size = 0;
  for (let n = 0; n < ranges.length; n += 2) {
    size += ranges[n + 1]! - ranges[n]!;
  }
  return size;
}
