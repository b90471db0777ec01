// Pure: no I/O, no clock, no randomness.
/**
 * Finds the earlier write of a record in a partition, by its idempotency key and a checksum. Message ids
 * cannot do that, because a retry can form other messages.
 *
 * The keys that the router makes for one partition ascend. Such a key cannot be a repeat, so it is only appended:
 *
 *   a1 a2 a3   are appended
 *   a2         is not above a3, so a1 to a3 enter the hash table, which finds it
 *   a4         is appended
 */
import { grown } from "../../../../proto/record_ids.ts";
import { crc32cIn } from "../../../base/crc32c.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { bufferRepeatMs } from "./limits.ts";

/** A buffer does not look for repeats of records with a longer idempotency key. */
const bufferRepeatKeyBytesMax = 512;

/** One message of a write. */
export interface StoredWrite {
  readonly mark: number;
  /** Its number in a stream, or 0. */
  readonly sequence: number;
}

/** Keeps two generations of keys, and drops the older one whole. */
export class RecentKeys {
  readonly #keysMax: number;
  #older = new Generation();
  #newer = new Generation();
  #newerSinceMs = 0;

  constructor(keysMax: number) {
    this.#keysMax = keysMax;
  }

  /**
   * Remembers a record that the buffer stored at `atMs`. Its idempotency key lies between `start` and `end`.
   * Of the earlier writes with this key and checksum, it returns the first one with the highest mark.
   */
  add(
    view: DataView,
    start: number,
    end: number,
    checksum: number,
    atMs: number,
    write: StoredWrite,
  ): StoredWrite | undefined {
    if (end - start > bufferRepeatKeyBytesMax) return undefined;
    const ageMs = atMs - this.#newerSinceMs;
    if (ageMs > bufferRepeatMs || this.#newer.size >= this.#keysMax) {
      this.#turn(ageMs);
      this.#newerSinceMs = atMs;
    }
    const newer = this.#newer, older = this.#older;
    const isHighest = newer.isAllBelow(view, start, end);
    let earlier: StoredWrite | undefined;
    if (!isHighest || !older.isAllBelow(view, start, end)) {
      const hash = crc32cIn(view, start, end) ^ checksum;
      const entry = newer.find(hash, view, start, end);
      earlier = newer.writes[entry] ??
        older.writes[older.find(hash, view, start, end)];
      if (earlier && earlier.mark >= write.mark) return earlier;
      if (entry > 0) {
        newer.writes[entry] = write;
        return earlier;
      }
    }
    newer.add(view, start, end, checksum, isHighest, write);
    return earlier;
  }

  /** A busy partition uses the memory of its older generation again, and a quiet one frees it. */
  #turn(ageMs: number): void {
    const next = ageMs > bufferRepeatMs
      ? new Generation()
      : this.#older.clear();
    this.#older = ageMs > 2 * bufferRepeatMs ? new Generation() : this.#newer;
    this.#newer = next;
  }
}

/** A hash table that makes no object for a key. Its entries count from 1. */
class Generation {
  size = 0;
  /** By entry. */
  readonly writes: (StoredWrite | undefined)[] = [undefined];
  /** Pairs of a hash and an entry. At most half of them are used. */
  #slots: Int32Array = new Int32Array(2 * 16);
  readonly #keys = new ByteWriter();
  /** By entry: the end of its key, and its checksum. */
  #ends: Uint32Array = new Uint32Array(16);
  #checksums: Uint32Array = new Uint32Array(16);
  /** The entries up to this one have a slot. */
  #placed = 0;
  /** The entry with the highest key. */
  #highest = 0;

  isAllBelow(view: DataView, start: number, end: number): boolean {
    return this.size === 0 ||
      this.#compare(this.#highest, view, start, end) < 0;
  }

  /** The entry with this key, or 0. For equal keys, `hash` differs if their checksums do. */
  find(hash: number, view: DataView, start: number, end: number): number {
    while (this.#placed < this.size) this.#placeNext();
    const slots = this.#slots, mask = slots.length - 2;
    for (let at = hash & mask;; at = at + 2 & mask) {
      const entry = slots[at + 1]!;
      if (entry === 0) return 0;
      if (slots[at] === hash && this.#compare(entry, view, start, end) === 0) {
        return entry;
      }
    }
  }

  add(
    view: DataView,
    start: number,
    end: number,
    checksum: number,
    isHighest: boolean,
    write: StoredWrite,
  ): void {
    const entry = ++this.size;
    if (entry === this.#ends.length) {
      this.#ends = grown(this.#ends, 2 * entry);
      this.#checksums = grown(this.#checksums, 2 * entry);
    }
    this.#ends[entry] = this.#keys.range(view, start, end).length;
    this.#checksums[entry] = checksum;
    this.writes[entry] = write;
    if (isHighest) this.#highest = entry;
  }

  clear(): this {
    this.#slots.fill(0);
    this.size = this.#placed = this.#keys.length = 0;
    return this;
  }

  /** Negative if the entry has the lower key. A shorter key is lower. */
  #compare(entry: number, view: DataView, start: number, end: number): number {
    const keys = this.#keys.view, own = this.#ends[entry - 1]! | 0;
    const length = end - start | 0;
    let order = this.#ends[entry]! - own - length | 0, i = 0;
    if (order !== 0) return order;
    while (
      i + 4 <= length && keys.getInt32(own + i) === view.getInt32(start + i)
    ) i += 4;
    for (; order === 0 && i < length; i++) {
      order = keys.getUint8(own + i) - view.getUint8(start + i);
    }
    return order;
  }

  #placeNext(): void {
    const entry = ++this.#placed, ends = this.#ends;
    if (4 * entry > this.#slots.length) this.#grow();
    const hash = crc32cIn(this.#keys.view, ends[entry - 1]!, ends[entry]!);
    this.#place(hash ^ this.#checksums[entry]!, entry);
  }

  #place(hash: number, entry: number): void {
    const slots = this.#slots, mask = slots.length - 2;
    let at = hash & mask;
    while (slots[at + 1] !== 0) at = at + 2 & mask;
    slots[at] = hash;
    slots[at + 1] = entry;
  }

  #grow(): void {
    const slots = this.#slots;
    this.#slots = new Int32Array(2 * slots.length);
    for (let at = 0; at < slots.length; at += 2) {
      if (slots[at + 1] !== 0) this.#place(slots[at]!, slots[at + 1]!);
    }
  }
}
