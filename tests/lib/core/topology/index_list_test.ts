import { assertEquals, assertStrictEquals } from "@std/assert";
import { viewRecordsKept } from "../../../../lib/core/limits.ts";
import {
  IndexList,
  noRecords,
} from "../../../../lib/core/topology/index_list.ts";

Deno.test("IndexList.take() returns the selection itself if all of it was added", () => {
  const list = new IndexList();
  list.clear(2);
  [4, 7].forEach((i) => list.add(i));
  const records = Uint32Array.of(4, 7);
  assertStrictEquals(list.take(records, 2), records);
  assertEquals(list.take("all", 2), "all");
});

Deno.test("IndexList.take() returns a copy that later batches do not change", () => {
  const list = new IndexList();
  list.clear(3);
  list.add(1);
  const taken = list.take("all", 3);
  list.clear(3);
  list.add(2);
  assertEquals(taken, Uint32Array.of(1));
  assertEquals(list.take("all", 3), Uint32Array.of(2));
});

Deno.test("IndexList.take() returns the empty selection if nothing was added", () => {
  const list = new IndexList();
  list.clear(3);
  assertStrictEquals(list.take("all", 3), noRecords);
});

Deno.test("IndexList.clear() allocates a new buffer after a large one was dropped", () => {
  const list = new IndexList();
  list.clear(viewRecordsKept + 1);
  list.add(5);
  assertEquals(list.take("all", viewRecordsKept + 1), Uint32Array.of(5));
  list.clear(2);
  list.add(1);
  assertEquals(list.take("all", 2), Uint32Array.of(1));
});
