// Pure: no I/O, no clock, no randomness.
/**
 * Caches the answers of a lookup stage for a limited time, by the values of the key fields. If there are too many
 * answers or bytes, the least recently used answer is removed.
 */
import type { RecordView } from "../../../../proto/record_view.ts";
import {
  lookupCacheAnswerBytesMax,
  lookupCacheBytesMax,
} from "../../limits.ts";
import type { LaneBatch } from "./lane_batch.ts";

/** Serialized metadata to add to the record, or `"miss"` if the lookup found nothing. */
export type LookupAnswer = Uint8Array | "miss";

interface Entry {
  readonly answer: LookupAnswer;
  readonly untilMs: number;
}

export class LookupCache {
  readonly #entriesMax: number;
  readonly #ttlMs: number;
  /** In the order of their last use. */
  readonly #entries: Map<string, Entry> = new Map();
  #oldest: MapIterator<[string, Entry]> = this.#entries.entries();
  #bytes = 0;

  constructor(entriesMax: number, ttlMs: number) {
    this.#entriesMax = entriesMax;
    this.#ttlMs = ttlMs;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** The cached answer for `key`. Undefined if there is none or it has expired. */
  get(key: string, nowMs: number): LookupAnswer | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined) return undefined;
    this.#delete(key, entry);
    if (entry.untilMs <= nowMs) return undefined;
    this.#put(key, entry);
    return entry.answer;
  }

  /** Caches an answer, unless it is very large. */
  set(key: string, answer: LookupAnswer, nowMs: number): void {
    if (answer.length > lookupCacheAnswerBytesMax) return;
    const before = this.#entries.get(key);
    if (before !== undefined) this.#delete(key, before);
    this.#put(key, { answer, untilMs: nowMs + this.#ttlMs });
    while (
      this.#entries.size > this.#entriesMax || this.#bytes > lookupCacheBytesMax
    ) {
      const [oldest, entry] = this.#nextOldest();
      this.#delete(oldest, entry);
    }
  }

  /** The oldest entry. One iterator is reused, as a new one would first pass the places of all deleted entries. */
  #nextOldest(): [key: string, entry: Entry] {
    let next = this.#oldest.next();
    if (next.done) {
      this.#oldest = this.#entries.entries();
      next = this.#oldest.next();
    }
    return next.value!;
  }

  #put(key: string, entry: Entry): void {
    this.#entries.set(key, entry);
    this.#bytes += bytesOf(key, entry);
  }

  #delete(key: string, entry: Entry): void {
    this.#entries.delete(key);
    this.#bytes -= bytesOf(key, entry);
  }
}

/** True if a record needs no call. */
export type IsCached = (
  batch: LaneBatch,
  position: number,
  nowMs: number,
) => boolean;

export function cachedIn(
  cache: LookupCache,
  keyFields: readonly string[],
): IsCached {
  return (batch, position, nowMs) => {
    const { view } = batch.buffer(position);
    const key = lookupCacheKey(view, batch.indexes[position]!, keyFields);
    return key !== undefined && cache.get(key, nowMs) !== undefined;
  };
}

function bytesOf(key: string, { answer }: Entry): number {
  return key.length * 2 + answer.length;
}

/**
 * The cache key of record `i`: the values of its key fields. They come from the metadata, and those of "key" and
 * "record_type" from the record itself. Undefined if a value is missing. The service may have it from elsewhere, so
 * its answer is not cached.
 */
export function lookupCacheKey(
  view: RecordView,
  i: number,
  keyFields: readonly string[],
): string | undefined {
  const values: string[] = [];
  for (const field of keyFields) {
    const value = view.metadataValue(i, field) ?? ownField(view, i, field);
    if (value === undefined) return undefined;
    values.push(value);
  }
  return JSON.stringify(values);
}

function ownField(
  view: RecordView,
  i: number,
  field: string,
): string | undefined {
  if (field === "record_type") return view.recordTypes[i];
  if (field !== "key") return undefined;
  // Each byte becomes one character, so that binary keys stay different.
  return Array.from(view.key(i), (byte) => String.fromCharCode(byte)).join("");
}
