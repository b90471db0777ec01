// Pure: no I/O, no clock, no randomness.
/**
 * Caches the answers of a lookup stage for a limited time, by the values of the key fields. If there are too many
 * answers or bytes, the least recently used answer is removed.
 */
import type { RecordView } from "../../../../proto/record_view.ts";
import { cachedText } from "../../../../proto/text_cache.ts";
import type { LaneBatch } from "./lane_batch.ts";
import { type KeyParts, keyPartsOf, noKeyParts } from "./lookup_keys.ts";

/** Bytes of a lookup stage's cache, and of one cached answer. */
export const lookupCacheBytesMax = 64 * 1024 * 1024;
export const lookupCacheAnswerBytesMax = 64 * 1024;

/** Serialized metadata to add to the record, or `"miss"` if the lookup found nothing. */
export type LookupAnswer = Uint8Array | "miss";

/** An answer, linked to its neighbours in a ring. */
class Entry {
  readonly key: string;
  readonly answer: LookupAnswer;
  readonly untilMs: number;
  older: Entry = this;
  newer: Entry = this;

  constructor(key: string, answer: LookupAnswer, untilMs: number) {
    this.key = key;
    this.answer = answer;
    this.untilMs = untilMs;
  }

  get bytes(): number {
    return this.key.length * 2 + this.answer.length;
  }

  unlink(): void {
    this.older.newer = this.newer;
    this.newer.older = this.older;
  }

  linkBefore(newer: Entry): void {
    this.older = newer.older;
    this.newer = newer;
    this.older.newer = this;
    newer.older = this;
  }
}

export class LookupCache {
  readonly #entriesMax: number;
  readonly #ttlMs: number;
  readonly #entries: Map<string, Entry> = new Map();
  /**
   * Closes the ring between the latest use and the oldest one. The map's own order would not do: a new iterator passes
   * the places of all deleted entries, and a kept one holds each table that the map has had since its last step.
   */
  readonly #end = new Entry("", "miss", 0);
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
    if (entry.untilMs <= nowMs) {
      this.#delete(entry);
      return undefined;
    }
    entry.unlink();
    entry.linkBefore(this.#end);
    return entry.answer;
  }

  /** Caches an answer, unless it is very large. */
  set(key: string, answer: LookupAnswer, nowMs: number): void {
    if (answer.length > lookupCacheAnswerBytesMax) return;
    const before = this.#entries.get(key);
    if (before !== undefined) this.#delete(before);
    // An answer is part of a shared buffer. The next call may overwrite it, and it would keep that buffer in memory.
    const copy = answer === "miss" ? answer : new Uint8Array(answer);
    const entry = new Entry(key, copy, nowMs + this.#ttlMs);
    entry.linkBefore(this.#end);
    this.#entries.set(key, entry);
    this.#bytes += entry.bytes;
    while (
      this.#entries.size > this.#entriesMax || this.#bytes > lookupCacheBytesMax
    ) {
      this.#delete(this.#end.newer);
    }
  }

  #delete(entry: Entry): void {
    entry.unlink();
    this.#entries.delete(entry.key);
    this.#bytes -= entry.bytes;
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
    const i = batch.indexes[position]!;
    let parts: KeyParts;
    try {
      parts = keyPartsOf(view, i, keyFields);
    } catch {
      // The call fails this record.
      return false;
    }
    const key = lookupCacheKey(view, i, keyFields, parts);
    return key !== undefined && cache.get(key, nowMs) !== undefined;
  };
}

/**
 * The cache key of record `i`: the values of its key fields. They come from `parts` or the metadata, and those of
 * "key" and "record_type" from the record itself. Undefined if a value is missing. The service may have it from
 * elsewhere, so its answer is not cached.
 */
export function lookupCacheKey(
  view: RecordView,
  i: number,
  keyFields: readonly string[],
  parts: KeyParts = noKeyParts,
): string | undefined {
  if (keyFields.length === 1) {
    return parts.get(keyFields[0]!) ?? fieldValue(view, i, keyFields[0]!);
  }
  const values: string[] = [];
  for (const field of keyFields) {
    const value = parts.get(field) ?? fieldValue(view, i, field);
    if (value === undefined) return undefined;
    values.push(value);
  }
  return JSON.stringify(values);
}

function fieldValue(
  view: RecordView,
  i: number,
  field: string,
): string | undefined {
  const value = view.metadataValue(i, field);
  if (value !== undefined) return value;
  if (field === "record_type") return view.recordTypes[i];
  if (field !== "key") return undefined;
  const key = view.key(i);
  if (key.every((byte) => byte < 128)) return cachedText(key, 0, key.length);
  // Each byte becomes one character, so that binary keys stay different.
  return key.reduce((text, byte) => text + String.fromCharCode(byte), "");
}
