// Pure: no I/O, no clock, no randomness.
/**
 * Reads records in the layout that protobuf libraries write: the id first, only known fields of
 * less than 16 KiB, and texts in ASCII. That is true for nearly all records. These loops never refuse
 * a record. They stop at one with another layout, and the caller reads that one field by field.
 *
 * Each loop reads many records, several bytes at a time. That takes a third of the time of a
 * FieldReader, because the runtime checks every access to an array.
 */
import { bytesEqual } from "./field_reader.ts";
import type { RecordIds } from "./record_ids.ts";
import { cachedText } from "./text_cache.ts";

/** The columns of a RecordView. The ranges are read, and the other columns are written. */
export interface RecordColumns {
  readonly bytes: Uint8Array;
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  readonly ids: RecordIds;
  readonly recordTypes: string[];
}

/** The loops read at most this many bytes after a record, so they leave the last one of a buffer. */
const readAheadBytes = 24;
const highBits = 0x8080_8080 | 0;

/**
 * Reads the ids of the records from index `from` to before `to`, while they have the same source.
 * `view` has their bytes. Returns the index of the first record that is not read.
 */
export function readUsualIds(
  columns: RecordColumns,
  view: DataView,
  from: number,
  to: number,
): number {
  const { bytes, starts, ends, ids } = columns;
  const source = starts[from]! + 2;
  const firstEnd = ends[from]!;
  if (firstEnd + readAheadBytes > bytes.length) return from;
  const sourceEnd = source + 2 + bytes[source + 1]!;
  if (
    bytes[source] !== 0x0a || sourceEnd > firstEnd ||
    !isAscii(view, source, sourceEnd)
  ) return from;
  const end = readNumbers(columns, view, from, to, source, sourceEnd - source);
  ids.sourceIds.fill(cachedText(bytes, source + 2, sourceEnd), from, end);
  return end;
}

/** Reads partitions and sequence numbers, while the ids start with the field at `source`. */
function readNumbers(
  { bytes, starts, ends, ids }: RecordColumns,
  view: DataView,
  from: number,
  to: number,
  source: number,
  sourceBytes: number,
): number {
  const { partitions, sequenceLows, sequenceHighs } = ids;
  const endMax = bytes.length - readAheadBytes;
  let i = from | 0;
  for (; i < to; i++) {
    const start = starts[i]! | 0;
    const end = ends[i]! | 0;
    if (end > endMax) break;
    let word = view.getInt32(start, true);
    const idEnd = start + 2 + (word >> 8 & 0xff);
    let pos = start + 2 + sourceBytes;
    if (
      (word & 0x80ff) !== 0x0a || idEnd > end || pos >= idEnd ||
      !isRepeated(view, source, start + 2, sourceBytes)
    ) break;

    let partition = 0;
    if (view.getUint8(pos) === 0x10) {
      word = view.getUint16(pos + 1, true);
      if ((word & 0x8080) === 0x8080) break;
      partition = word & 0x80 ? word & 0x7f | word >> 8 << 7 : word & 0x7f;
      pos += word & 0x80 ? 3 : 2;
    }
    partitions[i] = partition;

    // A sequence number of up to 63 bits, in groups of 28 bits.
    if (view.getUint8(pos++) !== 0x18) break;
    word = view.getInt32(pos, true);
    let size = varintBytes(word);
    let low = varintBits(word, size);
    let high = 0;
    if (size > 4) {
      word = view.getInt32(pos += 4, true);
      size = varintBytes(word);
      high = varintBits(word, size);
      low |= high << 28;
      high >>= 4;
      if (size > 4) high |= view.getUint8(pos + 4) << 24;
    }
    pos += size;
    if (high < 0 || pos !== idEnd && !isLastField(view, 0x22, pos, idEnd)) {
      break;
    }
    sequenceLows[i] = low;
    sequenceHighs[i] = high;
  }
  return i;
}

/** Reads the fields after the ids, for records that `readUsualIds` has read. Returns as that does. */
export function readUsualFields(
  { bytes, starts, ends, recordTypes }: RecordColumns,
  view: DataView,
  from: number,
  to: number,
): number {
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
    if (pos < value || pos > end) return i;
    if (tag === 0x22 || tag === 0x1a) continue;
    if (tag === 0x12) {
      if (typeAt < 0 || !isRepeated(view, typeAt, field, pos - field)) {
        if (!isAscii(view, field, pos)) return i;
        type = cachedText(bytes, value, pos);
        typeAt = field;
      }
      recordTypes[i] = type;
    } else if (tag === 0x2a) {
      if (!isAsciiEntry(view, value, pos)) return i;
    } else if (tag !== 0x32 && tag !== 0x3a || !isTime(view, value, pos)) {
      return i;
    }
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

/** The value of the first `size` bytes of that varint, at most four. */
function varintBits(word: number, size: number): number {
  const bits = word & 0x7f | word >> 1 & 0x3f80 | word >> 2 & 0x1f_c000 |
    word >> 3 & 0xfe0_0000;
  return size < 4 ? bits & (1 << 7 * size) - 1 : bits;
}

/** True if the `length` bytes at `a` and `b` are equal. Names of the usual length need no loop. */
function isRepeated(
  view: DataView,
  a: number,
  b: number,
  length: number,
): boolean {
  if (length < 8 || length > 24) return bytesEqual(view, a, b, length);
  const last = length - 8;
  const middle = last >> 1;
  return view.getBigInt64(a, true) === view.getBigInt64(b, true) &&
    view.getBigInt64(a + middle, true) === view.getBigInt64(b + middle, true) &&
    view.getBigInt64(a + last, true) === view.getBigInt64(b + last, true);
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
