import { createHash } from "node:crypto";
import { assertEquals } from "@std/assert";
import { ByteWriter } from "../../../../lib/core/records/byte_writer.ts";
import { digestOf } from "../../../../lib/core/dedupe/digest.ts";

Deno.test("digestOf() gives the start of SHA-256 for each length", () => {
  const message = new ByteWriter();
  for (let length = 300; length >= 0; length--) {
    const bytes = Uint8Array.from({ length }, (_, at) => length + 37 * at);
    const expected = createHash("sha256").update(bytes).digest();
    assertEquals(
      Object.values(digestOf(message.raw(bytes))),
      [0, 4, 8, 12].map((at) => expected.readInt32BE(at)),
    );
  }
});
