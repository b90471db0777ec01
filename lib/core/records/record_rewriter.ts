// Pure: no I/O, no clock, no randomness.
/**
 * Changes serialized records without decoding them. The result is a serialized RecordBatch.
 *
 * A record never gets a second `id`. The specification merges the two, but protobufjs 7 keeps only
 * the last one.
 */
import { FieldReader, varintSize } from "../../../proto/field_reader.ts";
import { type RecordRanges, withBytes } from "../../../proto/record_join.ts";
import { grown } from "../../../proto/record_ids.ts";
import { takeBytes } from "../../base/byte_pool.ts";
import { ByteWriter, copyRange } from "./byte_writer.ts";
import { spareOutputBytesMax } from "./limits.ts";

/** RecordBatch.records */
const recordTag = 0x12;
/** Record.id */
const idTag = 0x0a;
/** RecordId.idempotency_key. The fields with lower numbers are the identity. */
const keyTag = 0x22;
/** RecordId.tag */
const tagTag = 0xa0;
/** The tag and the length of a field take two bytes, up to this size of its value. */
const shortBytesMax = 127;
const shortHeadBytes = 2;
const none = new Uint8Array(0);

/** Ranges of the fields that a record keeps. Neighbours become one range. */
class KeptFields {
  /** The size of all ranges, in bytes. */
  size = 0;
  /** Starts and ends. The array is never cut, because it would lose its memory. */
  readonly #edges: number[] = [];
  #used = 0;

  clear(): void {
    this.size = this.#used = 0;
  }

  add(start: number, end: number): void {
    const edges = this.#edges;
    if (this.#used > 0 && edges[this.#used - 1] === start) this.#used--;
    else edges[this.#used++] = start;
    edges[this.#used++] = end;
    this.size += end - start;
  }

  copy(source: DataView, out: ByteWriter): void {
    for (let n = 0; n < this.#used; n += 2) {
      out.range(source, this.#edges[n]!, this.#edges[n + 1]!);
    }
  }
}

// Shared by all rewriters. Nothing waits while it uses them.
const reader = new FieldReader(none);
const tailReader = new FieldReader(none);
const keptInId = new KeptFields();
const keptOutside = new KeptFields();

/** A part of RecordId. */
type IdPart = "identity" | "key" | "tag";

/** Rewritten records, in order. */
export class RecordRewriter implements RecordRanges {
  readonly packed: boolean = true;
  readonly tail: Uint8Array = new Uint8Array(0);
  count = 0;
  /** Ranges of the records, without tag and length. */
  starts: Uint32Array = new Uint32Array(64);
  ends: Uint32Array = new Uint32Array(64);
  #out = new ByteWriter();

  /** The output buffer. Only the first `length` bytes are valid. */
  get bytes(): Uint8Array {
    return this.#out.bytes;
  }

  get length(): number {
    return this.#out.length;
  }

  /** Removes all records and reuses the buffer, as `batch()` returns a copy. */
  reset(): void {
    // A large batch is mostly followed by another, for which a new buffer would grow again.
    const keptMax = Math.max(spareOutputBytesMax, 4 * this.length);
    if (this.bytes.length > keptMax) {
      this.#out = new ByteWriter(new Uint8Array(spareOutputBytesMax));
    }
    this.#out.length = this.count = 0;
  }

  /** Adds record `i` of `from`, with serialized entries of metadata. They replace earlier ones. */
  add(from: RecordRanges, i: number, metadata: Uint8Array = none): void {
    const records = withBytes(from);
    const start = records.starts[i]!;
    const end = records.ends[i]!;
    this.#open(end - start + records.tail.length + metadata.length);
    if (reader.buf !== records.bytes) reader.reset(records.bytes);
    this.#out.range(reader.view, start, end);
    this.#writeTail(records);
    this.#out.raw(metadata);
  }

  /** Adds record `i` of `from` with this idempotency key. */
  addWithKey(from: RecordRanges, i: number, key: ByteWriter): void {
    const records = withBytes(from);
    const keyBytes = 1 + varintSize(key.length) + key.length;
    this.#openId(records, i, "key", keyBytes);
    keptInId.copy(reader.view, this.#out);
    this.#writeHead(keyTag, key.length);
    this.#out.range(key.view, 0, key.length);
    keptOutside.copy(reader.view, this.#out);
    this.#writeTail(records);
  }

  /** As `addWithKey`, for a view with `hasBareIds`. It need not read the record, which takes most of the time. */
  addBareWithKey(from: RecordRanges, i: number, key: ByteWriter): void {
    const { bytes, starts, ends, tail } = from;
    const start = starts[i]!, end = ends[i]!;
    const idEnd = start + shortHeadBytes + bytes[start + 1]!;
    const addedBytes = shortHeadBytes + key.length;
    const idBytes = bytes[start + 1]! + addedBytes;
    if (idBytes > shortBytesMax) return this.addWithKey(from, i, key);
    if (reader.buf !== bytes) reader.reset(bytes);
    if (tailReader.buf !== tail) tailReader.reset(tail);
    this.#open(end - start + addedBytes + tailReader.end);
    const { view, length } = this.#out;
    let at = copyRange(view, length, reader.view, start, idEnd);
    view.setUint8(length + 1, idBytes);
    view.setUint16(at, keyTag << 8 | key.length);
    at = copyRange(view, at + shortHeadBytes, key.view, 0, key.length);
    at = copyRange(view, at, reader.view, idEnd, end);
    this.#out.length = copyRange(view, at, tailReader.view, 0, tailReader.end);
  }

  /** Adds record `i` of `from` with another source, partition and number, as serialized fields of RecordId. */
  addWithIdentity(
    from: RecordRanges,
    i: number,
    identity: Uint8Array,
  ): void {
    const records = withBytes(from);
    this.#openId(records, i, "identity", identity.length);
    this.#out.raw(identity);
    keptInId.copy(reader.view, this.#out);
    keptOutside.copy(reader.view, this.#out);
    this.#writeTail(records);
  }

  /** Adds record `i` of `from` with this tag in its id, or with none for 0. */
  addWithTag(from: RecordRanges, i: number, tag: number): void {
    const records = withBytes(from);
    this.#openId(records, i, "tag", tag === 0 ? 0 : 2 + varintSize(tag));
    keptInId.copy(reader.view, this.#out);
    if (tag !== 0) this.#out.varint(tagTag).varint(tag);
    keptOutside.copy(reader.view, this.#out);
    this.#writeTail(records);
  }

  /** The records as a serialized conveyor.common.RecordBatch, in a buffer of their own. */
  batch(): Uint8Array {
    const copy = takeBytes(this.length);
    copy.set(this.#out.written);
    return copy;
  }

  /** Begins a record and its id, in which `newBytes` take the place of the `replaced` fields. */
  #openId(
    { bytes, starts, ends, tail }: RecordRanges,
    i: number,
    replaced: IdPart,
    newBytes: number,
  ): void {
    findKept(bytes, starts[i]!, ends[i]!, replaced);
    const idBytes = keptInId.size + newBytes;
    const otherBytes = keptOutside.size + tail.length;
    this.#open(1 + varintSize(idBytes) + idBytes + otherBytes);
    this.#writeHead(idTag, idBytes);
  }

  /** Begins a record of `size` bytes. */
  #open(size: number): void {
    if (this.count === this.starts.length) this.#grow();
    this.#out.reserve(1 + varintSize(size) + size);
    this.#writeHead(recordTag, size);
    this.starts[this.count] = this.length;
    this.ends[this.count++] = this.length + size;
  }

  #writeHead(tag: number, size: number): void {
    this.#out.byte(tag).varint(size);
  }

  #writeTail({ tail }: RecordRanges): void {
    if (tailReader.buf !== tail) tailReader.reset(tail);
    this.#out.range(tailReader.view, 0, tailReader.end);
  }

  #grow(): void {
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
  keptInId.clear();
  keptOutside.clear();
  if (reader.buf !== bytes) reader.reset(bytes);
  reader.pos = start;
  reader.end = end;
  while (reader.pos < end) {
    const field = reader.pos;
    const tag = reader.field();
    if (tag !== idTag) {
      reader.skipValue(tag);
      keptOutside.add(field, reader.pos);
      continue;
    }
    for (const idEnd = reader.valueEnd; reader.pos < idEnd;) {
      const inner = reader.pos;
      const innerTag = reader.field();
      reader.skipValue(innerTag);
      const isReplaced = replaced === "identity"
        ? innerTag >>> 3 < keyTag >>> 3
        : innerTag === (replaced === "key" ? keyTag : tagTag);
      if (!isReplaced) keptInId.add(inner, reader.pos);
    }
  }
}
