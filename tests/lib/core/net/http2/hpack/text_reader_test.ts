import { assertEquals } from "@std/assert";
import { TextReader } from "../../../../../../lib/core/net/http2/hpack/text_reader.ts";
import { hexBytes } from "../../../../../fixtures/net/hex.ts";

const encoder = new TextEncoder();

function literal(text: string): Uint8Array {
  return encoder.encode(String.fromCharCode(text.length) + text);
}

Deno.test("TextReader reads any number of different texts", () => {
  const texts = new TextReader();
  // More texts than the cache holds, twice, so that each slot is reused.
  for (let round = 0; round < 2; round++) {
    for (let i = 0; i < 1_000; i++) {
      const bytes = literal(`/service/${i}`);
      assertEquals(texts.read(bytes, 0, 1, bytes.length), `/service/${i}`);
      bytes.fill(0);
    }
  }
});

Deno.test("TextReader distinguishes Huffman codes from the same bytes as plain text", () => {
  const texts = new TextReader();
  assertEquals(texts.read(hexBytes("01 07"), 0, 1, 2), "\x07");
  assertEquals(texts.read(hexBytes("81 07"), 0, 1, 2), "0");
  assertEquals(texts.read(hexBytes("81 06"), 0, 1, 2), undefined);
  assertEquals(texts.read(hexBytes("81 06"), 0, 1, 2), undefined);
});

Deno.test("TextReader reads empty and long texts", () => {
  const texts = new TextReader();
  assertEquals(texts.read(hexBytes("00"), 0, 1, 1), "");
  const long = encoder.encode(`-${"x".repeat(5_000)}`);
  assertEquals(texts.read(long, 0, 1, 5_001), "x".repeat(5_000));
});
