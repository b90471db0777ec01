import { assertEquals } from "@std/assert";
import { ArrivingBytes } from "../../../../../../lib/core/net/http2/protocol/arriving_bytes.ts";

Deno.test("ArrivingBytes stops at the end of its message, and allocates memory only as bytes arrive", () => {
  const chunk = Uint8Array.from({ length: 40_000 }, (_, i) => i % 251);
  const arriving = new ArrivingBytes(100_000, 10);
  assertEquals(arriving.take(chunk, 0, 10), 10);
  assertEquals(arriving.bytes.length < 10_000, true);
  arriving.take(chunk, 10, 40_000);
  arriving.take(chunk, 0, 40_000);
  assertEquals(arriving.isComplete, false);
  assertEquals(arriving.take(chunk, 5, 40_000), 20_005);
  assertEquals([arriving.isComplete, arriving.bytes.length], [true, 100_000]);
  const expected = [...chunk, ...chunk, ...chunk.subarray(5, 20_005)];
  assertEquals(arriving.bytes.compare(Uint8Array.from(expected)), 0);
});
