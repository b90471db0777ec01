import { assertEquals } from "@std/assert";
import {
  preface,
  uint32At,
} from "../../../../../../lib/core/net/http2/protocol/codes.ts";

Deno.test("uint32At() reads four bytes as an unsigned number", () => {
  assertEquals(uint32At(Uint8Array.of(9, 255, 0, 0, 1), 1), 0xff000001);
  assertEquals(preface.length, 24);
});
