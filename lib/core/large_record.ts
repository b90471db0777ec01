/** Describes a record that is too large, so that an operator can find it. Its number changes with each read. */
import type { MessageInit } from "../../proto/codec.ts";
import type { Record } from "../../proto/messages/common.ts";

export function largeRecordMessage(
  { id, metadata: { file, line } = {} }: MessageInit<Record>,
  bytes: number,
  bytesMax: number,
): string {
  const key = JSON.stringify(new TextDecoder().decode(id!.idempotencyKey));
  const place = file && line ? ` (${file}:${line})` : "";
  return `Record ${key}${place} is too large: it needs a message of ${bytes} bytes, and the limit is ${bytesMax}`;
}

/** Under a memory limit, a higher flag alone would get the router killed. */
export const waitsAtRecord =
  "The source waits at this record: raise --buffer-total-bytes, or the memory limit if the router has one";
