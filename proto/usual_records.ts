// Pure: no I/O, no clock, no randomness.
/**
 * Reads records in the layout that protobuf libraries write, with a short id first. That is true for
 * nearly all records. These loops never refuse a record. They stop at a record with another layout, and
 * the caller reads that record field by field.
 *
 * Each loop reads many records, several bytes at a time. That takes far less time than a
 * FieldReader, because the runtime checks every access to an array.
 */
import { bytesEqual } from "./field_reader.ts";
import type { RecordIds } from "./record_ids.ts";
import { cachedText } from "./text_cache.ts";
import { decodeUtf8 } from "./utf8.ts";

/** The columns of a RecordView. The ranges are read, and the other columns are written. */
export interface RecordColumns {
  readonly bytes: Uint8Array;
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  readonly ids: RecordIds;
  readonly recordTypes: string[];
  hasIngestionTime: boolean;
  hasAllKeys: boolean;
  hasBareIds: boolean;
}

/** The loops read at most this many bytes after a record, so they stop near the end of a buffer. */
const readAheadBytes = 24;
/** Records that pass all loops together, while their bytes are in the processor's cache. */
const stepRecords = 128;
const highBits = 0x8080_8080 | 0;

/**
 * Notes the ranges of the records behind the first `count` ones, while they are short and packed, and
 * before `end`. Returns the new count.
 */
export function findNeighbours(
  { starts, ends }: RecordColumns,
  view: DataView,
  count: number,
  end: number,
): number {
  let pos = ends[count - 1]! | 0;
  let i = count;
  for (; i < starts.length && pos + 4 <= end; i++) {
    const word = view.getInt32(pos, true);
    const length = valueBytes(word);
    const value = pos + headBytes(word);
    const isPacked = length >= (value - pos === 2 ? 0 : 128);
    if ((word & 0xff) !== 0x12 || !isPacked || value + length > end) break;
    starts[i] = value;
    ends[i] = pos = value + length;
  }
  return i;
}

/**
 * Reads the ids of some records from index `from` to before `to`. `view` has their bytes. Returns
 * the index of the first record that is not read.
 */
export function readUsualIds(
  columns: RecordColumns,
  view: DataView,
  from: number,
  to: number,
): number {
  const { bytes, starts, ids } = columns;
  const end = readNumbers(
    columns,
    view,
    from,
    Math.min(to, from + stepRecords),
  );
  for (let i = from; i < end;) {
    const source = starts[i]! + 4;
    const sourceEnd = source + bytes[source - 1]!;
    const isText = isAscii(view, source - 1, sourceEnd) ||
      decodeUtf8(bytes, source, sourceEnd) !== undefined;
    if (!isText) return i;
    const same = sameSourceEnd(starts, view, i, end);
    ids.sourceIds.fill(cachedText(bytes, source, sourceEnd), i, same);
    i = same;
  }
  return end;
}

/** Index of the first record after `from` with another source, or `to`. */
function sameSourceEnd(
  starts: Uint32Array,
  view: DataView,
  from: number,
  to: number,
): number {
  const first = starts[from]! + 3;
  const length = 1 + view.getUint8(first);
  let end = to;
  // Compares eight bytes of all sources at a time, beginning with their lengths.
  for (let at = 0; at < length; at += 8) {
    const low = view.getInt32(first + at, true);
    const high = view.getInt32(first + at + 4, true);
    const lowMask = firstBytes(length - at);
    const highMask = firstBytes(length - at - 4);
    let i = from + 1;
    for (; i < end; i++) {
      const pos = starts[i]! + 3 + at | 0;
      const bits = (view.getInt32(pos, true) ^ low) & lowMask |
        (view.getInt32(pos + 4, true) ^ high) & highMask;
      if (bits !== 0) break;
    }
    end = i;
  }
  return end;
}

/** A mask for the first `count` bytes of a word. */
function firstBytes(count: number): number {
  return count >= 4 ? -1 : count <= 0 ? 0 : (1 << 8 * count) - 1;
}

/** Reads partitions, and sequence numbers of up to 63 bits. */
function readNumbers(
  columns: RecordColumns,
  view: DataView,
  from: number,
  to: number,
): number {
  const { bytes, starts, ends, ids } = columns;
  const { partitions, sequenceLows, sequenceHighs } = ids;
  const endMax = bytes.length - readAheadBytes;
  let i = from | 0;
  for (; i < to; i++) {
    const start = starts[i]! | 0;
    const end = ends[i]! | 0;
    if (end > endMax) break;
    // The tags and lengths of the id and its source.
    let word = view.getInt32(start, true);
    const idEnd = start + 2 + (word >> 8 & 0xff) | 0;
    let pos = start + 4 + (word >>> 24) | 0;
    if ((word & 0xff_80ff) !== 0x0a_000a || idEnd > end || pos >= idEnd) break;

    // The partition, which is left out if it is 0, and the next tag.
    word = view.getInt32(pos, true);
    let partition = 0;
    if ((word & 0xff_80ff) === 0x18_0010) {
      partition = word >> 8 & 0x7f;
      pos += 2;
    } else if ((word & 0xff) !== 0x18) {
      if ((word & 0xff) !== 0x10) break;
      word = view.getInt32(pos + 1, true);
      const size = varintBytes(word);
      // A fresh partition has its four highest bits in a fifth byte.
      const highest = size === 5 ? view.getUint8(pos + 5) : 0;
      pos += 1 + size;
      if (highest > 0x0f || view.getUint8(pos) !== 0x18) break;
      partition = varintBits(word & varintMask(word)) | highest << 28;
    }

    // The sequence number, in groups of 28 bits.
    word = view.getInt32(++pos, true);
    let mask = varintMask(word);
    let low = varintBits(word & mask);
    let high = 0;
    if ((~word & highBits) === 0) {
      word = view.getInt32(pos += 4, true);
      mask = varintMask(word);
      high = varintBits(word & mask);
      low |= high << 28;
      high >>= 4;
      if ((~word & highBits) === 0) high |= view.getUint8(4 + pos++) << 24;
    }
    pos += 32 - Math.clz32(mask) >> 3;
    const keyBytes = idEnd - pos - 2;
    if (
      high < 0 || pos !== idEnd &&
        (keyBytes < 0 || view.getUint16(pos) !== 0x2200 + keyBytes)
    ) break;
    if (keyBytes <= 0) columns.hasAllKeys = false;
    if (pos !== idEnd) columns.hasBareIds = false;
    partitions[i] = partition;
    sequenceLows[i] = low;
    sequenceHighs[i] = high;
  }
  return i;
}

/**
 * Reads the fields after the ids, for records that `readUsualIds` has read. Returns the index
 * of the first record that is not read.
 * `readOther` gets each field of record `i` that is unknown, long or not ASCII. It returns the end
 * of the field, or -1 to stop.
 */
export function readUsualFields(
  columns: RecordColumns,
  view: DataView,
  from: number,
  to: number,
  readOther: (i: number, field: number) => number,
): number {
  const { bytes, starts, ends, recordTypes } = columns;
  // The latest type, and the position of its field.
  let type = "";
  let typeAt = -1;
  let i = from - 1;
  for (let pos = 0, end = 0;;) {
    if (pos === end) {
      if (++i === to) return i;
      const start = starts[i]! | 0;
      pos = start + 2 + view.getUint8(start + 1);
      end = ends[i]! | 0;
      recordTypes[i] = "";
      if (pos === end) continue;
    }
    const field = pos;
    const word = view.getInt32(field, true);
    const tag = word & 0xff;
    const value = field + headBytes(word);
    pos = value + valueBytes(word);
    switch (pos >= value && pos <= end ? tag : 0) {
      case 0x1a:
      case 0x22:
        continue;
      case 0x12:
        if (typeAt < 0 || !bytesEqual(view, typeAt, field, pos - field)) {
          if (!isAscii(view, field, pos)) break;
          type = cachedText(bytes, value, pos);
          typeAt = field;
        }
        recordTypes[i] = type;
        continue;
      case 0x2a:
        if (isAsciiEntry(view, value, pos)) continue;
        break;
      case 0x32:
        if (isTime(view, value, pos)) continue;
        break;
      case 0x3a:
        columns.hasIngestionTime = true;
        if (isTime(view, value, pos)) continue;
        break;
    }
    // The field `cells` with one letter.
    if ((word & 0x80ff_ffff) === 0x01_01a2 && (pos = field + 4) <= end) {
      continue;
    }
    pos = readOther(i, field) | 0;
    if (pos < 0) return i;
  }
}

/** Size of the tag and length of the delimited field that starts with the four bytes of `word`. */
export function headBytes(word: number): number {
  return 2 + (word >> 15 & 1);
}

/** Length of that field. Negative if the length takes more than two bytes. */
export function valueBytes(word: number): number {
  const first = word >> 8 & 0x7f;
  return word & 0x8000 ? first | word << 8 >> 24 << 7 : first;
}

/** Size of the varint that starts with the four bytes of `word`. 5 if it continues after them. */
function varintBytes(word: number): number {
  const lasts = ~word & highBits;
  return lasts === 0 ? 5 : 32 - Math.clz32(lasts ^ lasts - 1) >> 3;
}

/** A mask for the bytes of `word` that belong to that varint. */
function varintMask(word: number): number {
  const lasts = ~word & highBits;
  return lasts ^ lasts - 1;
}

/** The 28 bits of value in four bytes of a varint. */
function varintBits(word: number): number {
  const pairs = word & 0x007f_007f | word >> 1 & 0x3f80_3f80;
  return pairs & 0x3fff | pairs >> 16 << 14;
}

/** The range must not be empty. */
function isAscii(view: DataView, start: number, end: number): boolean {
  for (let pos = start;; pos += 4) {
    const bits = view.getInt32(pos, true) & highBits;
    if (pos + 4 >= end) return bits << 8 * (pos + 4 - end) === 0;
    if (bits !== 0) return false;
  }
}

/** True if a field with this tag and less than 128 bytes reaches from `pos` to `end`. */
function isLastField(
  view: DataView,
  tag: number,
  pos: number,
  end: number,
): boolean {
  return pos + 2 <= end &&
    view.getInt16(pos, true) === tag + (end - pos - 2 << 8);
}

/** True for an entry of a map<string, string> with key and value in order. */
function isAsciiEntry(view: DataView, start: number, end: number): boolean {
  const key = view.getUint16(start, true);
  // Lengths over 127 are not ASCII. So one check of all bytes covers them and both texts.
  return (key & 0xff) === 0x0a &&
    isLastField(view, 0x12, start + 2 + (key >> 8), end) &&
    isAscii(view, start, end);
}

/** True for a google.protobuf.Timestamp after 1970, with its fields in order. */
function isTime(view: DataView, start: number, end: number): boolean {
  const nanos = numberEnd(view, 0x08, start);
  return nanos === end || numberEnd(view, 0x10, nanos) === end;
}

/** End of the field at `start` if it has this tag and a varint of up to five bytes. Otherwise `start`. */
function numberEnd(view: DataView, tag: number, start: number): number {
  const last = start + varintBytes(view.getInt32(start + 1, true));
  const isThere = view.getUint8(start) === tag && view.getInt8(last) >= 0;
  return isThere ? last + 1 : start;
}
