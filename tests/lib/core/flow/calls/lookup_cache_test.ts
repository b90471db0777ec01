import { assertEquals } from "@std/assert";
import {
  LookupCache,
  lookupCacheAnswerBytesMax,
  lookupCacheBytesMax,
  lookupCacheKey,
} from "../../../../../lib/core/flow/calls/lookup_cache.ts";
import { viewOf } from "../../../../fixtures/flow/record_buffers.ts";

const answer = Uint8Array.of(1, 2);

Deno.test("LookupCache keeps answers and misses until they expire", () => {
  const cache = new LookupCache(10, 100);
  cache.set("a", answer, 0);
  cache.set("b", "miss", 50);
  assertEquals(cache.get("a", 99), answer);
  assertEquals(cache.get("a", 100), undefined);
  assertEquals(cache.get("b", 149), "miss");
  assertEquals(cache.get("c", 0), undefined);
  assertEquals(cache.size, 1);
});

Deno.test("LookupCache removes the least recently used answer", () => {
  const cache = new LookupCache(2, 1_000);
  cache.set("a", answer, 0);
  cache.set("b", answer, 0);
  cache.get("a", 1);
  cache.set("c", answer, 2);
  assertEquals(
    ["a", "b", "c"].map((key) => cache.get(key, 3) !== undefined),
    [true, false, true],
  );
});

Deno.test("LookupCache keeps its order after an answer is replaced or has expired", () => {
  const cache = new LookupCache(3, 100);
  for (const key of "abc") cache.set(key, answer, 0);
  cache.set("a", "miss", 50);
  assertEquals(cache.get("b", 100), undefined);
  for (const key of "bd") cache.set(key, answer, 100);
  assertEquals(cache.size, 3);
  assertEquals(
    [..."abd"].map((key) => cache.get(key, 100)),
    ["miss", answer, answer],
  );
});

Deno.test("LookupCache limits its bytes, and keeps no very large answer", () => {
  const cache = new LookupCache(1_000_000, 1_000);
  cache.set("huge", new Uint8Array(lookupCacheAnswerBytesMax + 1), 0);
  assertEquals(cache.size, 0);
  const large = new Uint8Array(lookupCacheAnswerBytesMax);
  const fit = Math.floor(lookupCacheBytesMax / large.length);
  for (let n = 0; n < fit + 10; n++) cache.set(`key ${n}`, large, 0);
  assertEquals(cache.size <= fit, true);
  assertEquals(cache.get("key 0", 1), undefined);
  assertEquals(cache.get(`key ${fit + 9}`, 1), large);
});

Deno.test("LookupCache does not keep the block that an answer is part of", () => {
  const cache = new LookupCache(1, 100);
  cache.set("a", new Uint8Array(8_192).subarray(0, 2), 0);
  assertEquals((cache.get("a", 0) as Uint8Array).buffer.byteLength, 2);
});

Deno.test("lookupCacheKey() contains the key fields, and is undefined if one is missing", () => {
  const view = viewOf([
    {
      recordType: "order",
      key: Uint8Array.of(255, 1),
      metadata: { a: "x", b: "y" },
    },
    { recordType: "order", key: Uint8Array.of(255, 2), metadata: { a: "x,y" } },
  ]);
  assertEquals(lookupCacheKey(view, 0, ["a", "b"]), '["x","y"]');
  assertEquals(lookupCacheKey(view, 1, ["a", "b"]), undefined);
  assertEquals(lookupCacheKey(view, 0, ["record_type"]), "order");
  assertEquals(
    lookupCacheKey(view, 0, ["key"]) === lookupCacheKey(view, 1, ["key"]),
    false,
  );
});
