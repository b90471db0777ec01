// Pure: no I/O, no clock, no randomness.
/**
 * The ids of the records in a view, stored in columns, so that no object is created per record. If
 * an id is repeated, both are merged, as protobuf prescribes. A missing id is empty.
 */
import { constantTexts, constantWords } from "../lib/base/constant_column.ts";
import type { FieldReader } from "./field_reader.ts";
import type { RecordId } from "./messages/common.ts";
import { RepeatedText } from "./text_cache.ts";
import { WireError } from "./wire.ts";

/** Records in one view. More are refused, as empty records cost more in memory than on the wire. */
export const viewRecordsMax = 1_000_000;

const sourceColumn = constantTexts();
const partitionColumn = constantWords(), highColumn = constantWords();

/** Ids from conveyor.common.RecordId messages, by index. Entries from `count` on are outdated. */
export class RecordIds {
  count = 0;
  sourceIds: string[] = [];
  partitions: Uint32Array = new Uint32Array(0);
  /** The two halves of the sequence numbers. */
  sequenceLows: Uint32Array = new Uint32Array(0);
  sequenceHighs: Uint32Array = new Uint32Array(0);
  readonly #sourceId: RepeatedText = new RepeatedText();

  /** The first source in the records; empty if there is none. */
  get firstSourceId(): string {
    for (let i = 0; i < this.count; i++) {
      if (this.sourceIds[i] !== "") return this.sourceIds[i]!;
    }
    return "";
  }

  /** Visits the source id of each run of records with the same one. */
  eachSourceId(visit: (sourceId: string) => void): void {
    const { sourceIds, count } = this;
    for (let i = 0; i < count; i++) {
      if (i === 0 || sourceIds[i] !== sourceIds[i - 1]) visit(sourceIds[i]!);
    }
  }

  /** True if a record has no source id. */
  get hasNameless(): boolean {
    const at = this.sourceIds.indexOf("");
    return at >= 0 && at < this.count;
  }

  /** Removes all ids, before another buffer is read. */
  reset(): void {
    this.count = 0;
    this.#sourceId.reset();
  }

  /** Replaces all ids with `count` ids that have consecutive numbers. They share columns, so `add` must not follow. */
  fill(
    first: Pick<RecordId, "sourceId" | "partition" | "sequenceNumber">,
    count: number,
  ): void {
    this.count = count;
    this.sourceIds = sourceColumn(first.sourceId, count);
    this.partitions = partitionColumn(first.partition, count);
    const lows = this.sequenceLows = new Uint32Array(count);
    const low = Number(first.sequenceNumber & 0xffff_ffffn);
    const high = Number(first.sequenceNumber >> 32n);
    for (let i = 0; i < count; i++) lows[i] = low + i;
    this.sequenceHighs = low + count <= 2 ** 32
      ? highColumn(high, count)
      : new Uint32Array(count).fill(high).fill(high + 1, 2 ** 32 - low);
  }

  /** Adds an empty id for the record at `offset`. Returns its index. */
  add(offset: number): number {
    const i = this.count;
    if (i === this.partitions.length) this.grow(offset);
    this.count = i + 1;
    this.sourceIds[i] = "";
    this.partitions[i] = 0;
    this.sequenceLows[i] = 0;
    this.sequenceHighs[i] = 0;
    return i;
  }

  /** Merges the RecordId in the current field into id `i`. Returns its RecordId.tag, or 0. */
  read(reader: FieldReader, i: number): number {
    return this.#read(reader, i, true);
  }

  /** Reads the other fields of an id whose source is not UTF-8. */
  readWithoutSource(reader: FieldReader, i: number): void {
    this.#read(reader, i, false);
  }

  #read(reader: FieldReader, i: number, withSource: boolean): number {
    let idTag = 0;
    const outer = reader.end;
    const end = reader.end = reader.valueEnd;
    while (reader.pos < end) {
      const start = reader.pos;
      const tag = reader.field();
      switch (tag) {
        case 0x0a:
          this.sourceIds[i] = withSource ? this.#sourceId.read(reader) : "";
          reader.pos = reader.valueEnd;
          break;
        case 0x10:
          this.partitions[i] = reader.uint32();
          break;
        case 0x18:
          reader.varint();
          this.sequenceLows[i] = reader.low;
          this.sequenceHighs[i] = reader.high;
          break;
        case 0x22:
          reader.pos = reader.valueEnd;
          break;
        case 0xa0:
          idTag = reader.uint32();
          break;
        default:
          reader.skipUnknown(tag, tag >>> 3 === 20 ? 20 : 4, start);
      }
    }
    reader.end = outer;
    return idTag;
  }

  /** The exact sequence number of id `i`, as uint64. */
  sequence(i: number): bigint {
    return sequenceOf(this.sequenceLows[i]!, this.sequenceHighs[i]!);
  }

  /** Enlarges the columns for the record at `offset`. Returns their new size. */
  grow(offset: number): number {
    const { length } = this.partitions;
    if (length >= viewRecordsMax) {
      throw new WireError("too_many_records", offset);
    }
    const capacity = Math.min(Math.max(8, length * 2), viewRecordsMax);
    this.partitions = grown(this.partitions, capacity);
    this.sequenceLows = grown(this.sequenceLows, capacity);
    this.sequenceHighs = grown(this.sequenceHighs, capacity);
    while (this.sourceIds.length < capacity) this.sourceIds.push("");
    return capacity;
  }
}

/** Copies a column to one with room for `capacity` values. */
export function grown(column: Uint32Array, capacity: number): Uint32Array {
  const larger = new Uint32Array(capacity);
  larger.set(column);
  return larger;
}

/** Joins two words to a sequence number. */
export function sequenceOf(low: number, high: number): bigint {
  return high === 0 ? BigInt(low) : BigInt(high) << 32n | BigInt(low);
}
