import { assertEquals } from "@std/assert";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { KeyTable } from "../../../../lib/core/dedupe/key_table.ts";

/** Only the end differs for most numbers, so the buckets are long. */
const digest = (n: number) => ({ a: n % 7 - 3, b: 0, c: 0, d: n });

Deno.test("KeyTable agrees with a list while it grows, expires, evicts and is loaded again", () => {
  const random = seededRandom(1);
  const limits = { withinMs: 1_000, keysMax: 150 };
  let table = new KeyTable(limits);
  let list: { key: number; owner: number; atMs: number }[] = [];
  for (let step = 0, nowMs = 0; step < 10_000; step++) {
    nowMs += random() * (step % 2_000 < 1_000 ? 2 : 30);
    list = list.filter(({ atMs }) => nowMs - atMs < limits.withinMs);
    const key = Math.floor(random() * 400);
    const owner = list.find((each) => each.key === key)?.owner;
    assertEquals(table.ownerOf(digest(key), nowMs), owner, `step ${step}`);
    if (owner !== undefined) continue;
    table.add(digest(key), step, nowMs);
    list = [...list, { key, owner: step, atMs: nowMs }].slice(-limits.keysMax);
    assertEquals(table.count, list.length);
    if (step % 777 > 0) continue;
    const parts = table.latest(Infinity);
    table = new KeyTable(limits);
    for (const part of parts) table.load(part, nowMs);
  }
});

Deno.test("KeyTable applies new limits to old keys, and distrusts a key from the far future", () => {
  const table = new KeyTable({ withinMs: 100, keysMax: 3 });
  for (const key of [1, 2, 3]) table.add(digest(key), key, 1_000);
  assertEquals(table.ownerOf(digest(1), 950), 1);
  assertEquals(table.ownerOf(digest(1), 0), undefined);
  table.limits = { withinMs: 500, keysMax: 2 };
  table.add(digest(4), 4, 1_400);
  assertEquals(
    [1, 2, 3, 4].map((key) => table.ownerOf(digest(key), 1_400)),
    [undefined, undefined, 3, 4],
  );
  assertEquals(table.evicted, 2);
});
