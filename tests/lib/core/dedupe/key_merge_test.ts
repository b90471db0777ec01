import { assertEquals } from "@std/assert";
import { mergedKeys } from "../../../../lib/core/dedupe/key_merge.ts";
import { KeyTable } from "../../../../lib/core/dedupe/key_table.ts";

const digest = (n: number) => ({ a: n, b: 0, c: 0, d: 0 });

/** Each key has its own number as its time. */
function tableOf(owner: number, keys: readonly number[]): KeyTable {
  const table = new KeyTable({ withinMs: 1_000, keysMax: 4 });
  for (const key of keys) table.add(digest(key), owner, key);
  return table;
}

Deno.test("mergedKeys() keeps the newest keys of both routers, with a key that came during the merge", () => {
  const own = tableOf(1, [1, 3, 5]);
  const { unknown } = own.reconcile(tableOf(2, [2, 3, 4]).copies()[0]!, 6);
  const steps = mergedKeys(own, [unknown], () => 6);
  steps.next();
  own.add(digest(6), 1, 6);
  const merged = steps.next().value as KeyTable;
  assertEquals(
    [1, 2, 3, 4, 5, 6].map((key) => merged.ownerOf(digest(key), 6)),
    [undefined, undefined, 1, 2, 1, 1],
  );
});

Deno.test("KeyTable.reconcile() gives a key the same owner on both routers, and leaves out expired keys", () => {
  const [a, b] = [tableOf(1, []), tableOf(2, [7])];
  a.add(digest(7), 1, 9);
  assertEquals(b.reconcile(a.copies()[0]!, 10).isChanged, false);
  assertEquals(a.reconcile(b.copies()[0]!, 10).isChanged, true);
  assertEquals([a, b].map((each) => each.ownerOf(digest(7), 10)), [2, 2]);
  assertEquals(
    tableOf(1, []).reconcile(b.copies()[0]!, 2_000).unknown.length,
    0,
  );
});
