import { assertEquals, assertStrictEquals } from "@std/assert";
import {
  constantTexts,
  constantWords,
} from "../../../lib/base/constant_column.ts";

Deno.test("a constant column is shared while it fits, and never changes", () => {
  const texts = constantTexts(), first = texts("a", 2);
  assertStrictEquals(texts("a", 1), first);
  assertEquals(texts("a", 3), ["a", "a", "a"]);
  assertEquals(texts("b", 1), ["b"]);
  assertEquals(first, ["a", "a"]);
  assertEquals(constantWords()(7, 2), Uint32Array.of(7, 7));
});
