// Pure: no I/O, no clock, no randomness.
/**
 * Makes the idempotency_key for a sink that stores one record for each key. A record has the same key after retries
 * and restarts, and no two records have the same one. A record with a key keeps it. If a transform split the record,
 * the parts have the same key, so their lineages are appended. A record without a key gets one made of its identity
 * and lineage. If its producer may use a number again, a checksum of the source's record stands between them.
 */
import type { RecordIds } from "../../../../proto/record_ids.ts";
import { ByteWriter } from "../../records/byte_writer.ts";
import { noChecksum } from "../../../base/content_checksum.ts";

/** Follows the source id: a zero byte, partition and sequence number. */
const numberBytes = 1 + 4 + 8;
/** "#" and 8 hexadecimal digits. */
const checksumBytes = 9;
const lineageBytes = 8;
const sharedLineageBytes = 14;
const hashSign = 0x23;
const slash = 0x2f;
const twoTo32 = 0x1_0000_0000;
/** The two hexadecimal digits of each byte. */
const hexPairs = Uint16Array.from({ length: 256 }, (_, byte) => {
  const digits = byte.toString(16).padStart(2, "0");
  return digits.charCodeAt(0) << 8 | digits.charCodeAt(1);
});

const out = new ByteWriter();
/** The latest source id, and its bytes. Most records have the source of the one before. */
let sourceId = "";
const source = new ByteWriter();

/** The key for a record that has none. The next key overwrites it. */
export function identityKey(
  ids: RecordIds,
  i: number,
  lineage: number,
  checksum: number,
): ByteWriter {
  out.length = 0;
  if (ids.sourceIds[i] !== sourceId) {
    sourceId = ids.sourceIds[i]!;
    source.length = 0;
    source.text(sourceId);
  }
  out.range(source.view, 0, source.length).reserve(
    numberBytes + checksumBytes + lineageBytes,
  );
  const { view, length: at } = out;
  view.setUint8(at, 0);
  view.setUint32(at + 1, ids.partitions[i]!);
  view.setUint32(at + 5, ids.sequenceHighs[i]!);
  view.setUint32(at + 9, ids.sequenceLows[i]!);
  out.length += numberBytes;
  if (checksum !== noChecksum) {
    view.setUint8(out.length, hashSign);
    view.setUint32(out.length + 1, hexDigits(checksum >>> 16));
    view.setUint32(out.length + 5, hexDigits(checksum));
    out.length += checksumBytes;
  }
  view.setUint32(out.length, lineage / twoTo32 >>> 0);
  view.setUint32(out.length + 4, lineage >>> 0);
  out.length += lineageBytes;
  return out;
}

/** The key for a record that shares `own`. The highest of the lineage's 53 bits is set, so it always has 14 hexadecimal digits. */
export function extendedKey(own: Uint8Array, lineage: number): ByteWriter {
  out.length = 0;
  out.raw(own).byte(slash).reserve(sharedLineageBytes);
  const { view, length: at } = out, high = lineage / twoTo32 | 0;
  view.setUint16(at, hexDigits(high >>> 16));
  view.setUint32(at + 2, hexDigits(high));
  view.setUint32(at + 6, hexDigits(lineage >>> 16));
  view.setUint32(at + 10, hexDigits(lineage | 0));
  out.length += sharedLineageBytes;
  return out;
}

/** The four hexadecimal digits of the lowest 16 bits, as the bytes of a word. */
function hexDigits(value: number): number {
  return hexPairs[value >> 8 & 0xff]! << 16 | hexPairs[value & 0xff]!;
}
