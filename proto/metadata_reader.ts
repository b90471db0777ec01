// Pure: no I/O, no clock, no randomness.
/**
 * Reads the metadata of a checked record, as a whole or one value at a time. If a key is repeated,
 * the last value counts, as in every protobuf map.
 */
import type { FieldReader } from "./field_reader.ts";
import { cachedText } from "./text_cache.ts";

/** Requested keys of metadata whose bytes are kept. One more removes them all. */
const encodedKeysMax = 64;
/** A longer key is encoded again after each other key. */
const encodedKeyBytesMax = 256;

const metadataTag = 0x2a;
const keyTag = 0x0a;
const valueTag = 0x12;

const encoder = new TextEncoder();
/** Requested keys and their bytes, because a lookup with several key fields requests them in turn. */
const encodedKeys = new Map<string, Uint8Array>();

/** Reads the entries of one record at a time. */
export class MetadataReader {
  #keyStart = 0;
  #keyEnd = 0;
  #valueStart = 0;
  #valueEnd = 0;
  /** The last requested key and its bytes, as conditions often request the same one. */
  #key = "";
  #keyBytes: Uint8Array = new Uint8Array(0);

  /** All metadata of the Record under `record`. */
  all(record: FieldReader): Map<string, string> {
    const { buf } = record;
    const metadata = new Map<string, string>();
    while (this.#next(record)) {
      metadata.set(
        cachedText(buf, this.#keyStart, this.#keyEnd),
        cachedText(buf, this.#valueStart, this.#valueEnd),
      );
    }
    return metadata;
  }

  /** The value of `key`; undefined if there is none. Other entries are not decoded. */
  value(record: FieldReader, key: string): string | undefined {
    return this.#find(record, key, cachedText);
  }

  /** The same value as a view of the buffer. */
  bytes(record: FieldReader, key: string): Uint8Array | undefined {
    return this.#find(record, key, rangeOf);
  }

  #find<T>(
    record: FieldReader,
    key: string,
    read: (buf: Uint8Array, start: number, end: number) => T,
  ): T | undefined {
    if (key !== this.#key) {
      this.#key = key;
      this.#keyBytes = encoded(key);
    }
    let start = -1;
    let end = -1;
    while (this.#next(record)) {
      if (!this.#keyMatches(record.buf)) continue;
      start = this.#valueStart;
      end = this.#valueEnd;
    }
    return start < 0 ? undefined : read(record.buf, start, end);
  }

  #next(record: FieldReader): boolean {
    if (!record.next(metadataTag)) return false;
    const { buf, pos, valueEnd: entryEnd, end: recordEnd } = record;
    // The usual layout, with lengths under 128. No field by field reading is needed.
    if (pos + 3 < entryEnd && buf[pos] === keyTag && buf[pos + 1]! < 128) {
      const keyEnd = pos + 2 + buf[pos + 1]!;
      const length = buf[keyEnd + 1]!;
      if (
        buf[keyEnd] === valueTag && length < 128 &&
        keyEnd + 2 + length === entryEnd
      ) {
        this.#keyStart = pos + 2;
        this.#keyEnd = keyEnd;
        this.#valueStart = keyEnd + 2;
        this.#valueEnd = record.pos = entryEnd;
        return true;
      }
    }
    this.#keyStart =
      this.#keyEnd =
      this.#valueStart =
      this.#valueEnd =
        0;
    record.end = entryEnd;
    while (record.pos < entryEnd) {
      const tag = record.field();
      if (tag === keyTag) {
        this.#keyStart = record.pos;
        this.#keyEnd = record.valueEnd;
      } else if (tag === valueTag) {
        this.#valueStart = record.pos;
        this.#valueEnd = record.valueEnd;
      }
      record.skipValue(tag);
    }
    record.end = recordEnd;
    return true;
  }

  #keyMatches(buf: Uint8Array): boolean {
    const wanted = this.#keyBytes;
    if (wanted.length !== this.#keyEnd - this.#keyStart) return false;
    for (let i = 0; i < wanted.length; i++) {
      if (wanted[i] !== buf[this.#keyStart + i]) return false;
    }
    return true;
  }
}

function encoded(key: string): Uint8Array {
  const known = encodedKeys.get(key);
  if (known !== undefined) return known;
  const bytes = encoder.encode(key);
  if (encodedKeys.size === encodedKeysMax) encodedKeys.clear();
  if (bytes.length <= encodedKeyBytesMax) encodedKeys.set(key, bytes);
  return bytes;
}

function rangeOf(buf: Uint8Array, start: number, end: number): Uint8Array {
  return buf.subarray(start, end);
}
