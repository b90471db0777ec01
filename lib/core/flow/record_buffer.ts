// Pure: no I/O, no clock, no randomness.
/**
 * The records of one message while stages work on them. The message came from a source, a transform or a lookup. Its
 * bytes are freed when no stage needs them. Its records can be in flight for longer, as outputs made of them.
 */
import { invariant } from "../../base/invariant.ts";
import type { RecordView } from "../../../proto/record_view.ts";

export interface BufferOwner {
  /** Called when no stage reads the buffer any longer. */
  bufferReleased(buffer: RecordBuffer): void;
}

/** Indexes of records in a buffer, in order, or all of them. */
export type Records = "all" | Uint32Array;

export class RecordBuffer {
  static #made = 0;
  /** A later buffer has a higher number. */
  readonly serial: number = RecordBuffer.#made++;
  readonly view: RecordView;
  /** For each record, the slot of the source record that it is or was made of. */
  readonly slots: Uint32Array;
  /** The lineage of each record, or one number if all have the same. */
  readonly lineage: number | Float64Array;
  /** For each record, 1 if a stage has made several of its source record on its path. Undefined if none is such a part. */
  parts: Uint8Array | undefined;
  /**
   * True if a connector of this router has found that each payload is JSON without a line end. The mark is in no
   * message, so no producer can set it, and the outputs of a stage lack it.
   */
  isJsonLines = false;
  /** When a stage first queued records of it, by the monotonic clock. */
  queuedMs: number | undefined;
  readonly #owner: BufferOwner;
  #uses = 1;

  /** The caller must release the buffer. */
  constructor(
    owner: BufferOwner,
    view: RecordView,
    slots: Uint32Array,
    lineage: number | Float64Array,
  ) {
    this.#owner = owner;
    this.view = view;
    this.slots = slots;
    this.lineage = lineage;
  }

  /** Keeps the bytes until one more `release`. */
  retain(): void {
    this.#uses++;
  }

  /** Frees the bytes if this was their last user. */
  release(): void {
    this.#uses--;
    invariant(this.#uses >= 0, "a buffer is released twice");
    if (this.#uses === 0) this.#owner.bufferReleased(this);
  }

  countOf(records: Records): number {
    return records === "all" ? this.view.count : records.length;
  }

  /** Searches `records` from the index `from` on, and returns the first slot that is in `slots`. */
  slotAmong(
    slots: ReadonlySet<number>,
    records: Records,
    from = 0,
  ): number | undefined {
    for (let n = from; n < this.countOf(records); n++) {
      const slot = this.slots[records === "all" ? n : records[n]!]!;
      if (slots.has(slot)) return slot;
    }
    return undefined;
  }

  /** Serializes the record that `slotAmong` has found. */
  recordIn(slot: number, records: Records, from = 0): Uint8Array {
    const index = records === "all"
      ? this.slots.indexOf(slot, from)
      : records.subarray(from).find((each) => this.slots[each] === slot)!;
    return this.view.record(index);
  }

  lineageOf(index: number): number {
    const { lineage } = this;
    return typeof lineage === "number" ? lineage : lineage[index]!;
  }

  isPart(index: number): boolean {
    return this.parts?.[index] === 1;
  }

  partition(index: number): number {
    return this.view.ids.partitions[index]!;
  }

  /**
   * A 32-bit hash of the record's key, or of its source and partition if it has no key. Records with the same hash
   * keep their order.
   */
  orderHash(index: number): number {
    return this.orderHashWith(index, this.view.keyHash(index));
  }

  /** The same, for a caller that has asked the view for `keyHash` already. */
  orderHashWith(index: number, keyHash: number | undefined): number {
    const hash = keyHash ?? this.#partitionHash(index);
    return Math.imul(hash ^ hash >>> 16, 0x85ebca6b) >>> 0;
  }

  #partitionHash(index: number): number {
    const source = this.view.ids.sourceIds[index]!;
    let hash = 0x811c9dc5 | 0;
    for (let n = 0; n < source.length; n++) {
      hash = Math.imul(hash ^ source.charCodeAt(n), 0x01000193);
    }
    return Math.imul(hash ^ this.partition(index), 0x01000193);
  }
}
