import { assertEquals } from "@std/assert";
import { changeEntry } from "../../../../../../lib/core/records/table_change.ts";
import {
  type OpenTransaction,
  sortRecords,
} from "../../../../../../lib/connectors/shared/mirror/whole/sorting.ts";
import type { Record } from "../../../../../../proto/messages/common.ts";
import { Changes } from "../../../../../integration/mirror/changes.ts";
import { batchOf } from "../../../../../fixtures/drivers/batches.ts";
import { recordOf } from "../../../../../fixtures/drivers/direct_stage.ts";

function sort(records: readonly Partial<Record>[], kept?: OpenTransaction) {
  const batch = batchOf(records.map(recordOf));
  const { ahead, rest, whole, unfinished, open, count } = sortRecords(
    batch,
    "first",
    kept,
  );
  const positionOf = (i: number) => batch.metadata(i)[changeEntry.position];
  return { lists: [ahead, rest, whole, unfinished], open, count, positionOf };
}

const rowsOf = (c: Changes, count: number) =>
  c.transaction(...Array.from({ length: count }, (_, id) => c.put({ id })));

Deno.test("a commit notice, a later commit and a record without the mark each end a transaction", () => {
  const c = new Changes("a"), first = rowsOf(c, 2), second = rowsOf(c, 2);
  const { lists, open } = sort(first.slice(0, 2));
  assertEquals(lists, [[], undefined, [], [0, 1]]);
  assertEquals(sort(first).lists, [[], undefined, [0, 1], []]);
  assertEquals(sort(first.slice(2), open).lists, [[], [], [], []]);
  assertEquals(sort(second.slice(0, 1), open).lists, [[], [], [], [0]]);
  assertEquals(sort([c.put({ id: 1 })], open).lists, [[], [], [0], []]);
});

Deno.test("the repeats of earlier transactions do not end the open one", () => {
  const c = new Changes("a"), first = rowsOf(c, 1), second = rowsOf(c, 3);
  const { open } = sort(second.slice(0, 2));
  const again = [...first, ...second.slice(0, 3)];
  assertEquals(sort(again, open).lists, [[], undefined, [], [3, 4]]);
  assertEquals(sort([...again, ...first]).lists, [
    [],
    undefined,
    [0],
    [2, 3, 4],
  ]);
});

Deno.test("the notice of a table moves ahead of its transaction, and of that table's changes", () => {
  const a = new Changes("a"), b = new Changes("b");
  const all = a.transaction(a.put({ id: 1 }), b.announce(), a.announce());
  const { lists, positionOf } = sort(all);
  assertEquals(lists, [[], undefined, [1, 2, 0], []]);
  assertEquals(
    [1, 2].map(positionOf),
    [1, 0].map(sort(all.slice(0, 2)).positionOf),
  );
  const later = sort(all.slice(1), sort(all.slice(0, 1)).open);
  assertEquals(later.lists, [[0, 1], [], [], []]);
  assertEquals(later.positionOf(1), positionOf(0));
});

Deno.test("a notice cuts a transaction that has changed its table, or its name, in an earlier form", () => {
  for (const change of [{ name: "renamed" }, { id: "2" }]) {
    const c = new Changes("a");
    c.table = { ...c.table, id: "1" };
    const before = c.put({ id: 1 });
    c.table = { ...c.table, ...change };
    const all = c.transaction(before, c.announce(), c.put({ id: 2 }));
    assertEquals(sort(all.slice(0, 3)).lists, [[], undefined, [0, 1], [2]]);
    const { open } = sort(all.slice(0, 1));
    assertEquals(sort(all.slice(1), open).lists, [[], [], [0, 1], []]);
  }
});

Deno.test("the sorting ends at another origin", () => {
  const other = new Changes("a", "second");
  assertEquals(
    sort([...rowsOf(new Changes("a"), 1), other.announce()]).count,
    2,
  );
});

Deno.test("the start of a copy below the kept transaction is named with that position", () => {
  const c = new Changes("a"), copy = batchOf(c.start().map(recordOf));
  const { open } = sort(rowsOf(c, 2).slice(0, 2));
  const { lateCopies } = sortRecords(copy, "first", open);
  assertEquals(lateCopies, [[1, open!.position]]);
});
