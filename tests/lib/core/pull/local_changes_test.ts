import { assertEquals } from "@std/assert";
import { LocalChanges } from "../../../../lib/core/pull/local_changes.ts";
import type { LocalSource } from "../../../../lib/core/pull/local_source.ts";

const named = (sourceId: string) =>
  ({ sourceId, partitions: 1 }) as LocalSource;

Deno.test("LocalChanges names only the sources whose pulls can differ", () => {
  const changes = new LocalChanges();
  const sources = ["a", "b", "c"].map(named);
  const taken = (barred = "") =>
    Array.from(
      changes.take(sources, (id) => id !== barred),
      ([id, source]) => source ? id : `no ${id}`,
    ).join();
  assertEquals([taken(), taken()], ["a,b,c", ""]);
  assertEquals([taken("b"), taken("b"), taken()], ["b", "", "b"]);
  changes.mark("c");
  Object.assign(sources[0]!, { partitions: "local" });
  assertEquals(taken(), "a,c");
  sources.splice(1, 2, named("b"), named("d"));
  assertEquals(taken(), "b,d,no c");
  changes.markAll();
  assertEquals(taken(), "a,b,d");
  assertEquals([..."abcd"].filter((id) => changes.isShared(id)), ["b", "d"]);
});
