import { assert } from "@std/assert";
import { includesAscii } from "../../../../lib/core/records/includes_ascii.ts";

Deno.test("a text is found at each place, and only within the view", () => {
  const text = "\\u0000", piece = 64 * 1024;
  for (const at of [0, piece - 6, piece - 5, piece - 1, piece, 2 * piece - 6]) {
    const bytes = new Uint8Array(2 * piece).fill(0xc3);
    bytes.set(new TextEncoder().encode(text), at);
    assert(includesAscii(bytes, text), `${at}`);
    assert(!includesAscii(bytes.subarray(at + 1), text), `${at}`);
    assert(!includesAscii(bytes.subarray(0, at + 5), text), `${at}`);
  }
});
