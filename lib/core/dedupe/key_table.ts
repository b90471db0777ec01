// Pure: no I/O, no clock, no randomness.
/**
 * The keys that a dedupe stage remembers: a ring of entries, the oldest first, with a hash index. A key
 * takes 36 bytes and no object, so that millions of keys cost the garbage collector nothing.
 *
 * An entry has 16 bytes of the key's digest, the time in ms (float64) and the owner (uint32), both
 * little-endian. Files store entries in this form.
 */
import { invariant } from "../../base/invariant.ts";
import { dedupeChunkKeys } from "../limits.ts";
import { viewOf } from "../records/byte_writer.ts";
import type { DedupeSettings } from "../topology/types.ts";
import type { Digest } from "./digest.ts";

export const entryBytes = 28;
const timeAt = 16;
const ownerAt = 24;
const none = -1;

export type KeyLimits = Pick<DedupeSettings, "withinMs" | "keysMax">;

export function timeOfEntry(entries: DataView, at: number): number {
  return entries.getFloat64(at + timeAt, true);
}

function digestOfEntry(entries: DataView, at: number): Digest {
  return {
    a: entries.getInt32(at),
    b: entries.getInt32(at + 4),
    c: entries.getInt32(at + 8),
    d: entries.getInt32(at + 12),
  };
}

/** Moves the times after `sinceMs` to another clock. */
export function shiftTimes(
  entries: Uint8Array,
  byMs: number,
  sinceMs = -Infinity,
): void {
  const view = viewOf(entries);
  for (let at = 0; at + entryBytes <= entries.length; at += entryBytes) {
    const atMs = timeOfEntry(view, at);
    if (atMs > sinceMs) view.setFloat64(at + timeAt, atMs + byMs, true);
  }
}

/** The owner of a key is a hash of the first record's id. */
export class KeyTable {
  /** An edit of the stage changes them. They then apply to all keys. */
  limits: KeyLimits;
  /** While the time is in doubt, an expired key stays unless its room is needed. It matches no record meanwhile. */
  keepsExpired = false;
  count = 0;
  /** Number of keys that were removed before their time, because the table was full. */
  evicted = 0;
  /** Number of keys that `add` and `load` have appended. */
  added = 0;
  #bytes: Uint8Array = new Uint8Array(0);
  #view: DataView = new DataView(this.#bytes.buffer);
  /** The newest place of each bucket, and the next older one of each place. */
  #newest: Int32Array = new Int32Array(0);
  #older: Int32Array = new Int32Array(0);
  /** The place of the oldest entry. */
  #first = 0;

  constructor(limits: KeyLimits) {
    this.limits = limits;
  }

  /** Undefined if the key is unknown, or if its time is over. */
  ownerOf(digest: Digest, nowMs: number): number | undefined {
    const place = this.#find(digest, nowMs);
    return place === none
      ? undefined
      : this.#view.getUint32(place * entryBytes + ownerAt, true);
  }

  /** As `ownerOf`, with the time since the key was added. */
  entryOf(
    digest: Digest,
    nowMs: number,
  ): { readonly owner: number; readonly ageMs: number } | undefined {
    const place = this.#find(digest, nowMs), at = place * entryBytes;
    return place === none ? undefined : {
      owner: this.#view.getUint32(at + ownerAt, true),
      ageMs: Math.max(0, nowMs - timeOfEntry(this.#view, at)),
    };
  }

  add(digest: Digest, owner: number, nowMs: number): void {
    const place = this.#makeRoom(nowMs);
    const at = place * entryBytes;
    this.#view.setInt32(at, digest.a);
    this.#view.setInt32(at + 4, digest.b);
    this.#view.setInt32(at + 8, digest.c);
    this.#view.setInt32(at + 12, digest.d);
    this.#view.setFloat64(at + timeAt, nowMs, true);
    this.#view.setUint32(at + ownerAt, owner, true);
    this.#link(place);
    this.added++;
  }

  /**
   * Returns the entries of another router whose keys are unknown here. If both routers know a key, its
   * earlier record becomes the owner on both. Otherwise each could drop the other's record after a reset.
   */
  reconcile(
    entries: Uint8Array,
    nowMs: number,
  ): { readonly unknown: Uint8Array; readonly isChanged: boolean } {
    const view = viewOf(entries);
    const unknown = new Uint8Array(entries.length);
    let length = 0, isChanged = false;
    for (let at = 0; at + entryBytes <= entries.length; at += entryBytes) {
      const atMs = timeOfEntry(view, at);
      if (!(Math.abs(nowMs - atMs) < this.limits.withinMs)) continue;
      const place = this.#find(digestOfEntry(view, at), nowMs);
      if (place === none) {
        for (let i = 0; i < entryBytes; i++) {
          unknown[length++] = entries[at + i]!;
        }
        continue;
      }
      const start = place * entryBytes,
        owner = view.getUint32(at + ownerAt, true);
      const ownOwner = this.#view.getUint32(start + ownerAt, true);
      const order = atMs - timeOfEntry(this.#view, start) || owner - ownOwner;
      if (owner === ownOwner || order > 0) continue;
      this.#bytes.set(entries.subarray(at, at + entryBytes), start);
      isChanged = true;
    }
    return { unknown: unknown.slice(0, length), isChanged };
  }

  /** As `shiftTimes`, for the newest `count` keys. */
  shift(sinceMs: number, byMs: number, count: number = this.count): void {
    for (const part of this.latest(count)) shiftTimes(part, byMs, sinceMs);
  }

  /** Makes room for this many keys, so that the table need not grow while it is filled. */
  reserve(count: number): void {
    const capacity = Math.min(this.limits.keysMax, count);
    if (capacity > this.#older.length) this.#grow(capacity);
  }

  /** A copy of the newest entries, in order, in parts of a bounded size. */
  copies(count: number = this.count): Uint8Array[] {
    const partBytes = dedupeChunkKeys * entryBytes;
    return this.latest(count).flatMap((bytes) =>
      Array.from(
        { length: Math.ceil(bytes.length / partBytes) },
        (_, n) => bytes.slice(n * partBytes, (n + 1) * partBytes),
      )
    );
  }

  /** Adds stored entries. An entry that is cut off is left out. */
  load(entries: Uint8Array, nowMs: number): void {
    for (let at = 0; at + entryBytes <= entries.length; at += entryBytes) {
      const place = this.#makeRoom(nowMs);
      const start = place * entryBytes;
      for (let i = 0; i < entryBytes; i++) {
        this.#bytes[start + i] = entries[at + i]!;
      }
      if (this.#mayGo(place, nowMs)) continue;
      this.#link(place);
      this.added++;
    }
  }

  /** Adds the entries whose keys are unknown. */
  loadNew(entries: Uint8Array, nowMs: number): void {
    const view = viewOf(entries);
    for (let at = 0; at + entryBytes <= entries.length; at += entryBytes) {
      const digest = digestOfEntry(view, at);
      if (this.#find(digest, nowMs) !== none) continue;
      this.load(entries.subarray(at, at + entryBytes), nowMs);
    }
  }

  /** The newest entries, in order. The bytes are valid until the table changes. */
  latest(count: number): readonly Uint8Array[] {
    if (this.count === 0) return [];
    const capacity = this.#older.length;
    const wanted = Math.min(count, this.count);
    const from = (this.#first + this.count - wanted) % capacity;
    return [
      this.#bytes.subarray(from * entryBytes, (from + wanted) * entryBytes),
      this.#bytes.subarray(
        0,
        Math.max(0, from + wanted - capacity) * entryBytes,
      ),
    ];
  }

  #find(digest: Digest, nowMs: number): number {
    if (this.count === 0) return none;
    const bucket = (digest.a >>> 0) % this.#newest.length;
    let place = this.#newest[bucket]!;
    while (place !== none && !this.#has(place, digest)) {
      place = this.#older[place]!;
    }
    return place === none || this.#isOver(place, nowMs) ? none : place;
  }

  /** Also true for a time far in the future, so that a clock that was set back keeps no key for ever. */
  #isOver(place: number, nowMs: number): boolean {
    const atMs = timeOfEntry(this.#view, place * entryBytes);
    return !(Math.abs(nowMs - atMs) < this.limits.withinMs);
  }

  #mayGo(place: number, nowMs: number): boolean {
    return !this.keepsExpired && this.#isOver(place, nowMs);
  }

  #has(place: number, { a, b, c, d }: Digest): boolean {
    const view = this.#view, at = place * entryBytes;
    return view.getInt32(at) === a && view.getInt32(at + 4) === b &&
      view.getInt32(at + 8) === c && view.getInt32(at + 12) === d;
  }

  /** Returns the place for the next entry. */
  #makeRoom(nowMs: number): number {
    const { keysMax } = this.limits;
    while (this.count > 0 && this.#mayGo(this.#first, nowMs)) {
      this.#removeOldest();
    }
    while (this.count >= keysMax) {
      if (!this.#isOver(this.#first, nowMs)) this.evicted++;
      this.#removeOldest();
    }
    if (this.count === this.#older.length) {
      this.#grow(Math.min(keysMax, Math.max(64, 2 * this.count)));
    }
    return (this.#first + this.count) % this.#older.length;
  }

  #bucketOf(place: number): number {
    return this.#view.getUint32(place * entryBytes) % this.#newest.length;
  }

  #link(place: number): void {
    invariant(this.count < this.#older.length, "a key overwrites the oldest");
    const bucket = this.#bucketOf(place);
    this.#older[place] = this.#newest[bucket]!;
    this.#newest[bucket] = place;
    this.count++;
  }

  /** The oldest entry is the last of its bucket. */
  #removeOldest(): void {
    invariant(this.#older[this.#first] === none, "the oldest key has an older");
    const bucket = this.#bucketOf(this.#first);
    let place = this.#newest[bucket]!;
    if (place === this.#first) this.#newest[bucket] = none;
    else {
      while (place !== none && this.#older[place] !== this.#first) {
        place = this.#older[place]!;
      }
      invariant(place !== none, "the oldest key is not in its bucket");
      this.#older[place] = none;
    }
    this.#first = (this.#first + 1) % this.#older.length;
    this.count--;
  }

  #grow(capacity: number): void {
    const { count } = this;
    invariant(capacity > count, "a table of keys grows without gaining room");
    const bytes = new Uint8Array(capacity * entryBytes);
    let at = 0;
    for (const part of this.latest(count)) {
      bytes.set(part, at);
      at += part.length;
    }
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer);
    this.#newest = new Int32Array(capacity).fill(none);
    this.#older = new Int32Array(capacity);
    this.#first = this.count = 0;
    for (let place = 0; place < count; place++) this.#link(place);
  }
}
