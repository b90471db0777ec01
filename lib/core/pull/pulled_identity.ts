// Pure: no I/O, no clock, no randomness.
/**
 * Gives the records of a pulled stage new ids. Their old ids may not be unique, as the records can have several
 * sources, and one record can have been split. In the new id, the source is the stage and the partition is the node.
 * Sequence numbers start at the current time, so that they increase over restarts.
 */
import type { RecordIds } from "../../../proto/record_ids.ts";
import { WireWriter } from "../../../proto/wire_writer.ts";

/** The lower bits of a sequence number. They allow 2^20 records for each ms. */
const bitsBelowTime = 20n;
const numbersPerMs = 2 ** 20;
/** The length of the longest varint. Shorter numbers are padded to it. */
const sequenceBytes = 10;
const two32 = 0x1_0000_0000;

/** The ids of one stage on one node. */
export class PulledIdentity {
  readonly sourceId: string;
  readonly partition: number;
  readonly #startMs: number;
  readonly #baseLow: number;
  readonly #baseHigh: number;
  /** Serialized fields of RecordId. The sequence number is at their end. */
  readonly #fields: Uint8Array;

  /** Numbers start at `startMs`, which must be after the time of all earlier numbers. */
  constructor(sourceId: string, partition: number, startMs: number) {
    this.sourceId = sourceId;
    this.partition = partition;
    this.#startMs = startMs;
    const base = BigInt(startMs) << bitsBelowTime;
    this.#baseLow = Number(base & 0xffff_ffffn);
    this.#baseHigh = Number(base >> 32n);
    const id = new WireWriter().uint32(0x0a).string(sourceId)
      .uint32(0x10).uint32(partition).uint32(0x18).finish();
    this.#fields = new Uint8Array(id.length + sequenceBytes);
    this.#fields.set(id);
  }

  /** The time in a number, in ms. */
  timeOf(number: number): number {
    return this.#startMs + Math.floor(number / numbersPerMs);
  }

  /** The source, partition and sequence number of a record, as serialized fields of RecordId. Valid until the next call. */
  fields(number: number): Uint8Array {
    const sum = this.#baseLow + number;
    const low = sum % two32;
    const high = this.#baseHigh + Math.floor(sum / two32);
    const fields = this.#fields;
    let pos = fields.length - sequenceBytes;
    for (let shift = 0; shift < 28; shift += 7) {
      fields[pos++] = low >>> shift & 0x7f | 0x80;
    }
    fields[pos++] = low >>> 28 | (high & 0x07) << 4 | 0x80;
    for (let shift = 3; shift < 31; shift += 7) {
      fields[pos++] = high >>> shift & 0x7f | 0x80;
    }
    fields[pos] = high >>> 31;
    return fields;
  }

  /** The number of record `i` of `ids`. Undefined if its source, partition or time does not match. */
  numberOf(ids: RecordIds, i: number): number | undefined {
    if (ids.sourceIds[i] !== this.sourceId) return undefined;
    if (ids.partitions[i] !== this.partition) return undefined;
    const number = (ids.sequenceHighs[i]! - this.#baseHigh) * two32 +
      ids.sequenceLows[i]! - this.#baseLow;
    return number >= 0 ? number : undefined;
  }
}
