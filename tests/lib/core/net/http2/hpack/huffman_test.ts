import { assertEquals } from "@std/assert";
import { seededRandom } from "../../../../../fixtures/seeded_random.ts";
import {
  decodeHuffman,
  huffmanBytes,
  writeHuffman,
} from "../../../../../../lib/core/net/http2/hpack/huffman.ts";
import { hexBytes } from "../../../../../fixtures/net/hex.ts";
import { below } from "../../../../../fixtures/wire/mutations.ts";

function encoded(text: string): Uint8Array {
  const bytes = new Uint8Array(huffmanBytes(text) + 2);
  assertEquals(writeHuffman(text, bytes, 1), bytes.length - 1);
  return bytes.subarray(1, -1);
}

function decoded(bytes: Uint8Array): string | undefined {
  return decodeHuffman(bytes, 0, bytes.length);
}

Deno.test("Huffman codes are those of RFC 7541", () => {
  const bytes = hexBytes("f1e3 c2e5 f23a 6ba0 ab90 f4ff");
  assertEquals(encoded("www.example.com"), bytes);
  assertEquals(decoded(bytes), "www.example.com");
});

Deno.test("decodeHuffman() returns every encoded text", () => {
  const random = seededRandom(3);
  const all = String.fromCharCode(...Array.from({ length: 256 }, (_, i) => i));
  assertEquals(decoded(encoded(all)), all);
  for (let i = 0; i < 2_000; i++) {
    const codes = Array.from(
      { length: below(40, random) },
      () => below(256, random),
    );
    const text = String.fromCharCode(...codes);
    assertEquals(decoded(encoded(text)), text);
  }
  const long = "0".repeat(100_000);
  assertEquals(decoded(encoded(long)), long);
});

Deno.test("decodeHuffman() refuses invalid padding and the end-of-string code", () => {
  // "0" is 00000. Fewer than 8 one bits may follow.
  assertEquals(decoded(hexBytes("07")), "0");
  assertEquals(decoded(hexBytes("07 ff")), undefined);
  assertEquals(decoded(hexBytes("06")), undefined);
  assertEquals(decoded(hexBytes("ff")), undefined);
  assertEquals(decoded(hexBytes("ffff ffff")), undefined);
  assertEquals(decoded(hexBytes("ffff fffc 07")), undefined);
});
