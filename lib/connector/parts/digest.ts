/** Names things by their content. Cursors and servers store these names, so they never change. */
import { createHash } from "node:crypto";
import { WireWriter } from "../../../proto/wire_writer.ts";

/** 32 hexadecimal digits. Each part is hashed with its length, so the borders count too. */
export function digest(parts: readonly (string | Uint8Array)[]): string {
  const writer = new WireWriter();
  for (const part of parts) {
    if (typeof part === "string") writer.string(part);
    else writer.bytes(part);
  }
  return createHash("sha256").update(writer.finish()).digest("hex")
    .slice(0, 32);
}
