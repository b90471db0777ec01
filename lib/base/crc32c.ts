/**
 * CRC-32C (Castagnoli), the checksum of all data that is stored or sent between nodes. It detects
 * every burst of up to 32 damaged bits. The runtime has only the CRC-32 of zip. Packages for
 * CRC-32C use native code or process one byte at a time. This implementation uses a table to process
 * 16 bytes at a time.
 */

/** Number of bytes per step. */
const stride = 16;
/** 0x1EDC6F41 with its bits reversed. */
const polynomial = 0x82f6_3b78;
const table = makeTable();

/**
 * The checksum of `bytes`. To continue a checksum over several arrays, pass the previous result as
 * `before`.
 */
export function crc32c(bytes: Uint8Array, before: number = 0): number {
  const { buffer, byteOffset, length } = bytes;
  return crc32cIn(new DataView(buffer, byteOffset, length), 0, length, before);
}

/** As `crc32c`, for a range. It creates no object, so it can run for each record. */
export function crc32cIn(
  view: DataView,
  start: number,
  end: number,
  before: number = 0,
): number {
  let crc = ~before;
  let at = start;
  for (; at + stride <= end; at += stride) {
    crc = effectOf(view.getInt32(at + 12, true), 0) ^
      effectOf(view.getInt32(at + 8, true), 4) ^
      effectOf(view.getInt32(at + 4, true), 8) ^
      effectOf(crc ^ view.getInt32(at, true), 12);
  }
  for (; at + 4 <= end; at += 4) {
    crc = effectOf(crc ^ view.getInt32(at, true), 0);
  }
  for (; at < end; at++) {
    crc = table[(crc ^ view.getUint8(at)) & 255]! ^ crc >>> 8;
  }
  return ~crc >>> 0;
}

/** The effect of four bytes on the checksum if `more` bytes follow them. */
function effectOf(word: number, more: number): number {
  return table[(more + 3) * 256 + (word & 255)]! ^
    table[(more + 2) * 256 + (word >>> 8 & 255)]! ^
    table[(more + 1) * 256 + (word >>> 16 & 255)]! ^
    table[more * 256 + (word >>> 24)]!;
}

/** Row n has the effect of each byte on the checksum if n more bytes follow it. */
function makeTable(): Int32Array {
  const made = new Int32Array(stride * 256);
  for (let at = 0; at < 256; at++) {
    let crc = at;
    for (let bit = 0; bit < 8; bit++) {
      crc = crc & 1 ? crc >>> 1 ^ polynomial : crc >>> 1;
    }
    made[at] = crc;
  }
  for (let at = 256; at < made.length; at++) {
    const crc = made[at - 256]!;
    made[at] = made[crc & 255]! ^ crc >>> 8;
  }
  return made;
}
