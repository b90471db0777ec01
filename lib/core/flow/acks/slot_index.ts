// Pure: no I/O, no clock, no randomness.
/** Finds the slots of records in flight by a hash. A bucket is a list in columns, newest first, so a record needs no allocation. */
import { grown } from "../../../../proto/record_ids.ts";
import { invariant } from "../../../base/invariant.ts";

/** A hash and a slot are never 0. */
export class SlotIndex {
  /** The first slot of each bucket. There are as many buckets as slots. */
  #heads: Uint32Array = new Uint32Array(1);
  #hashes: Uint32Array = new Uint32Array(1);
  #next: Uint32Array = new Uint32Array(1);
  #previous: Uint32Array = new Uint32Array(1);

  /** The newest slot with this hash, or 0. */
  first(hash: number): number {
    return this.#search(this.#heads[this.#bucketOf(hash)]!, hash);
  }

  /** The next slot with the same hash, or 0. */
  after(slot: number): number {
    return this.#search(this.#next[slot]!, this.#hashes[slot]!);
  }

  add(slot: number, hash: number): void {
    while (slot >= this.#hashes.length) this.#grow();
    invariant(this.#hashes[slot] === 0, "a slot has two keys");
    this.#hashes[slot] = hash;
    this.#link(slot);
  }

  /** Does nothing if the slot has no hash. */
  delete(slot: number): void {
    if (slot >= this.#hashes.length || this.#hashes[slot] === 0) return;
    const next = this.#next[slot]!;
    const previous = this.#previous[slot]!;
    if (previous === 0) {
      const bucket = this.#bucketOf(this.#hashes[slot]!);
      invariant(this.#heads[bucket] === slot, "a key is not in its bucket");
      this.#heads[bucket] = next;
    } else this.#next[previous] = next;
    this.#previous[next] = previous;
    this.#hashes[slot] = 0;
  }

  #search(from: number, hash: number): number {
    let slot = from;
    while (slot !== 0 && this.#hashes[slot] !== hash) slot = this.#next[slot]!;
    return slot;
  }

  #bucketOf(hash: number): number {
    return hash & this.#heads.length - 1;
  }

  #link(slot: number): void {
    const bucket = this.#bucketOf(this.#hashes[slot]!);
    const next = this.#heads[bucket]!;
    this.#heads[bucket] = slot;
    this.#next[slot] = next;
    this.#previous[slot] = 0;
    this.#previous[next] = slot;
  }

  #grow(): void {
    const { length } = this.#hashes;
    this.#hashes = grown(this.#hashes, 2 * length);
    this.#heads = new Uint32Array(2 * length);
    this.#next = new Uint32Array(2 * length);
    this.#previous = new Uint32Array(2 * length);
    for (let slot = 1; slot < length; slot++) {
      if (this.#hashes[slot] !== 0) this.#link(slot);
    }
  }
}
