/** Writes payloads and keys into shared blocks, because a buffer for each costs more than its bytes. */
import { ByteWriter } from "../lib/core/records/byte_writer.ts";
import { sharedBlockBytes } from "./limits.ts";

/** Undefined while it is in use: a `toJSON` can send records itself. */
let block: ByteWriter | undefined;

/** The bytes that `write` appends for `value`. They keep at most one block in memory. */
export function bytesWrittenBy<T>(
  write: (out: ByteWriter, value: T) => void,
  value: T,
): Uint8Array {
  // A program can transfer the buffer of a record, which empties the block.
  const out = block?.bytes.length
    ? block
    : new ByteWriter(new Uint8Array(sharedBlockBytes));
  const start = out.length;
  block = undefined;
  write(out, value);
  const { bytes, length } = out;
  if (bytes.length > sharedBlockBytes) return bytes.slice(start, length);
  if (length < sharedBlockBytes * 7 / 8) block = out;
  return bytes.subarray(start, length);
}
