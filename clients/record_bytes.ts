import type { MessageInit } from "../proto/codec.ts";
import type { Record } from "../proto/messages/common.ts";

/** Approximate size of a record in a batch, without its id, which is short. */
export function recordBytes(
  { payload, key, metadata = {} }: MessageInit<Record>,
): number {
  let bytes = (payload?.length ?? 0) + (key?.length ?? 0);
  for (const name in metadata) {
    // A UTF-16 code unit takes at most three bytes in UTF-8.
    bytes += 3 * (name.length + metadata[name]!.length);
  }
  return bytes;
}

/** The same with the id and the framing, which count if records are tiny. */
export function pushedBytes(record: MessageInit<Record>): number {
  const { id, recordType } = record;
  // Both can come from a request, and so can be long.
  const texts = (id?.idempotencyKey?.length ?? 0) + (recordType?.length ?? 0);
  return recordBytes(record) + texts + 64;
}
