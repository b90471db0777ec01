import { assertEquals } from "@std/assert";
import { contentChecksum } from "../../../lib/base/content_checksum.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const sum = (type: string, key: string, payload: string) =>
  contentChecksum(type, bytes(key), bytes(payload));

Deno.test("contentChecksum() makes the checksums that sinks have stored", () => {
  assertEquals([sum("", "", ""), sum("order", "k", "{}")], [1, 2984651785]);
});

Deno.test("contentChecksum() covers the type, the key, the payload and their borders", () => {
  const all = [
    sum("", "", ""),
    sum("ab", "", ""),
    sum("", "ab", ""),
    sum("", "ac", ""),
    sum("", "a", "b"),
    sum("", "", "ab"),
  ];
  assertEquals(new Set(all).size, all.length);
});
