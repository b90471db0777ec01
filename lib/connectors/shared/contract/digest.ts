/** Names things by their content. Cursors and servers store these names, so they never change. */
import { createHash } from "node:crypto";
import { ByteWriter } from "../../../core/records/byte_writer.ts";

const encoder = new TextEncoder();
/** Collects small parts, because each call of the hash is slow. A copy of all parts could be a whole batch. */
const pending = new ByteWriter();
const pendingBytesMax = 64 * 1024;

/** 32 hexadecimal digits. Each part is hashed with its length, so the borders count too. */
export function digest(parts: readonly (string | Uint8Array)[]): string {
  const hash = createHash("sha256");
  pending.length = 0;
  for (const part of parts) {
    const bytes = typeof part === "string" ? encoder.encode(part) : part;
    pending.varint(bytes.length);
    if (pending.length + bytes.length <= pendingBytesMax) pending.raw(bytes);
    else {
      hash.update(pending.written).update(bytes);
      pending.length = 0;
    }
  }
  return hash.update(pending.written).digest("hex").slice(0, 32);
}
