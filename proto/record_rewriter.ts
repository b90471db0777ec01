// Pure: no I/O, no clock, no randomness.
/**
 * Adds fields to serialized records without decoding them. They come after the existing fields: in
 * protobuf, a later map entry replaces an earlier one, and a repeated message is merged. The result
 * is a serialized RecordBatch.
 */
import { rewrittenBytesKept } from "./limits.ts";
import type { RecordRanges } from "./record_join.ts";
import { grown } from "./record_ids.ts";
import { varintSize } from "./wire.ts";

/** RecordBatch.records */
const recordTag = 0x12;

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

  /** Adds record `i` of `records`, with the serialized fields `more` at its end. */
  add(records: RecordRanges, i: number, more: Uint8Array): void {
    const start = records.starts[i]!;
    const end = records.ends[i]!;
    const { tail } = records;
    const size = end - start + tail.length + more.length;
    this.#reserve(1 + varintSize(size) + size);
    let pos = this.length;
    this.bytes[pos++] = recordTag;
    let rest = size;
    for (; rest > 127; rest >>>= 7) this.bytes[pos++] = rest & 127 | 128;
    this.bytes[pos++] = rest;
    this.starts[this.count] = pos;
    this.bytes.set(records.bytes.subarray(start, end), pos);
    this.bytes.set(tail, pos + end - start);
    this.bytes.set(more, pos + end - start + tail.length);
    this.length = this.ends[this.count++] = pos + size;
  }

  /** The records as a serialized conveyor.common.RecordBatch, in a new buffer. */
  batch(): Uint8Array {
    return this.bytes.slice(0, this.length);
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
