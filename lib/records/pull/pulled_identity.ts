// Pure: no I/O, no clock, no randomness.
/**
 * Gives the records of a pulled stage new ids. Their old ids may not be unique, as the records can have several
 * sources, and one record can have been split. In the new id, the source is the stage and the partition is the node.
 * Sequence numbers start at the current time, so that they increase over restarts.
 */
import type { RecordIds } from "../../../proto/record_ids.ts";
import { varintSize } from "../../../proto/wire.ts";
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
  /** A serialized field `id` of Record. The sequence number is at its end. */
  readonly #field: Uint8Array;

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
    const size = id.length + sequenceBytes;
    this.#field = new Uint8Array(1 + varintSize(size) + size);
    this.#field.set(
      new WireWriter().uint32(0x0a).uint32(size).raw(id).finish(),
    );
  }

  /** The time in a number, in ms. */
  timeOf(number: number): number {
    return this.#startMs + Math.floor(number / numbersPerMs);
  }

  /**
   * The field that gives a record a new id when it is appended. The record keeps its idempotency key. Valid until the
   * next call.
   */
  field(number: number): Uint8Array {
    const sum = this.#baseLow + number;
    const low = sum % two32;
    const high = this.#baseHigh + Math.floor(sum / two32);
    const field = this.#field;
    let pos = field.length - sequenceBytes;
    for (let shift = 0; shift < 28; shift += 7) {
      field[pos++] = low >>> shift & 0x7f | 0x80;
    }
    field[pos++] = low >>> 28 | (high & 0x07) << 4 | 0x80;
    for (let shift = 3; shift < 31; shift += 7) {
      field[pos++] = high >>> shift & 0x7f | 0x80;
    }
    field[pos] = high >>> 31;
    return field;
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
