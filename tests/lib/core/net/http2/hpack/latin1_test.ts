import { assertEquals } from "@std/assert";
import {
  byteAt,
  readLatin1,
  writeLatin1,
} from "../../../../../../lib/core/net/http2/hpack/latin1.ts";

Deno.test("latin1 maps every byte to one character and back", () => {
  const bytes = Uint8Array.from({ length: 256 }, (_, i) => i);
  const text = readLatin1(bytes, 0, 256);
  assertEquals(text.length, 256);
  assertEquals(text.charCodeAt(0x80), 0x80);
  const written = new Uint8Array(257);
  assertEquals(writeLatin1(text, written, 1), 257);
  assertEquals(written.subarray(1), bytes);
});

Deno.test("byteAt() maps no other character to a line break", () => {
  assertEquals(byteAt("\u010a", 0), "?".charCodeAt(0));
});
