import { createHash } from "node:crypto";
import { assertEquals } from "@std/assert";
import { digest } from "../../../../../lib/connectors/shared/contract/digest.ts";
import { WireWriter } from "../../../../../proto/wire_writer.ts";

Deno.test("digest() hashes each part after its length, also if the parts are large", () => {
  const parts = [0, 200, 65_000, 1_000, 70_000, 1].map((size) =>
    new Uint8Array(size).fill(size)
  );
  const writer = new WireWriter().string("é\ud800");
  for (const part of parts) writer.bytes(part);
  assertEquals(
    digest(["é\ud800", ...parts]),
    createHash("sha256").update(writer.finish()).digest("hex").slice(0, 32),
  );
});
