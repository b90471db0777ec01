import { assertEquals } from "@std/assert";
import {
  pairKey,
  pairOf,
  pairPrefix,
} from "../../../../../lib/core/cluster/state/pair_key.ts";

const ids = ["", "a", "a/b", "/", ":", "1:a/", "ä😀", "a\n"];

Deno.test("pairKey() differs for every pair, and pairOf() reverses it", () => {
  const keys = new Set<string>();
  for (const first of ids) {
    for (const second of ids) {
      const key = pairKey(first, second);
      keys.add(key);
      assertEquals(pairOf(key), [first, second]);
    }
  }
  assertEquals(keys.size, ids.length ** 2);
});

Deno.test("pairPrefix() matches only pairs with this first id", () => {
  for (const first of ids) {
    for (const other of ids) {
      assertEquals(
        pairKey(other, "/:x").startsWith(pairPrefix(first)),
        first === other,
      );
    }
  }
});
