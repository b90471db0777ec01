import { assertEquals } from "@std/assert";
import { repaired } from "../../../../fixtures/flow/repaired.ts";

Deno.test("a repair has the newest record of each key that has changed, in their order", async () => {
  const { sink } = await repaired([
    ["a"],
    ["b"],
    ["c"],
    ["a"],
    ["b"],
    ["a"],
    [""],
    [""],
  ]);
  assertEquals(sink, [5, 6]);
});

Deno.test("a repair has the newest record of each type, because two tables can share a key", async () => {
  const { sink } = await repaired([
    ["1", "", "a"],
    ["1", "", "a"],
    ["1", "", "b"],
  ]);
  assertEquals(sink, [2, 3]);
});

Deno.test("only the first records of a new owner can have been in flight", async () => {
  const { sink } = await repaired([["a"], ["b"], ["b"], ["a"]], {
    firstRecords: 1,
  });
  assertEquals(sink, [4]);
});

Deno.test("a watch without room says so, and gives all its room back", async () => {
  const { watch, room, sink } = await repaired(
    [["a"], ["a", "x".repeat(500)]],
    { bytes: 500 },
  );
  assertEquals([watch.hasGivenUp, room.bytes, sink], [true, 500, []]);
});

Deno.test("a repair has the first record of a key too, if a query can have read it in place of an older one", async () => {
  const { sink } = await repaired([["a"], ["b"], ["a"], ["c"]], {
    firstRecords: 2,
    mayBeNewer: true,
  });
  assertEquals(sink, [2, 3]);
});

Deno.test("a watch gives up when a stage gets another key, because its records would no longer be the newest", async () => {
  const { watch } = await repaired([["a"], ["a"]]);
  const { writer, kept } = [...watch.stages.values()][0]!;
  watch.taken({ ...writer, keyParts: ["key"] }, []);
  assertEquals([watch.hasGivenUp, kept.size], [false, 1]);
  watch.taken({ ...writer, keyParts: ["json.id"] }, []);
  assertEquals([watch.hasGivenUp, kept.size], [true, 0]);
});
