import { assertEquals } from "@std/assert";
import { contentChecksum } from "../../../../lib/records/flow/content_checksum.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const sum = (type: string, key: string, payload: string) =>
  contentChecksum(type, bytes(key), bytes(payload));

Deno.test("contentChecksum() makes the checksums that sinks have stored", () => {
  assertEquals([sum("", "", ""), sum("order", "k", "{}")], [
    33667398,
    3548171377,
  ]);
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
