import { assertEquals } from "@std/assert";
import { releasedBytesMin } from "../../../../../lib/core/net/limits.ts";
import { releaseBytes } from "../../../../../lib/core/net/runtime/release_bytes.ts";

/** The remaining size of a buffer after part of it was released. */
function left(bytes: number, start = 0, end = bytes): number {
  const whole = new Uint8Array(bytes);
  releaseBytes(whole.subarray(start, end));
  return whole.length;
}

Deno.test("releaseBytes() frees a buffer that is used completely, or except for the prefix of a message", () => {
  assertEquals(left(releasedBytesMin), 0);
  assertEquals(left(1_000_000), 0);
  assertEquals(left(1_000_000, 5), 0);
});

Deno.test("releaseBytes() keeps small buffers, and buffers that are used in part", () => {
  assertEquals(left(releasedBytesMin - 1), releasedBytesMin - 1);
  assertEquals(left(1_000_000, 6), 1_000_000);
  assertEquals(left(1_000_000, 0, 999_990), 1_000_000);
  assertEquals(left(1_000_000, 0, 999_999), 1_000_000);
  assertEquals(left(1_000_000, 5, 999_999), 1_000_000);
  assertEquals(left(1_000_000, 0, 0), 1_000_000);
});

Deno.test("releaseBytes() can be repeated", () => {
  const bytes = new Uint8Array(releasedBytesMin);
  releaseBytes(bytes);
  releaseBytes(bytes);
  assertEquals(bytes.length, 0);
});
