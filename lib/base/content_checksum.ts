// Pure: no I/O, no clock, no randomness.
/**
 * Tells apart the records to which a producer without `replays` has given one sequence number. Only those are
 * compared, so 32 bits are enough. Sinks store keys that contain it, so it never changes.
 *
 * Metadata and times do not count, because they can differ when a record is sent again.
 */
import { crc32 } from "node:zlib";

/** Stands for a record whose number always means the same content. No content has this checksum. */
export const noChecksum = 0;

export function contentChecksum(
  recordType: string,
  key: Uint8Array,
  payload: Uint8Array,
): number {
  const typeSum = recordType === "" ? 0 : crc32(recordType);
  // The length of the key marks its borders.
  const start = typeSum + key.length + 1 >>> 0;
  const keySum = key.length > 0 ? crc32(key, start) : start;
  return (payload.length > 0 ? crc32(payload, keySum) : keySum) || 1;
}
