import { assertEquals } from "@std/assert";
import { WatchedRecords } from "../../../../../lib/core/flow/acks/watched_records.ts";

Deno.test("WatchedRecords lets no records wait in a circle", () => {
  const watched = new WatchedRecords();
  const watch = (slot: number, ...waiting: number[]) =>
    watched.add(slot, {
      duplicates: { slots: new Set(waiting) },
      missed: () => {},
      ended: () => {},
    });
  watch(1, 2);
  watch(1);
  watch(2, 3);
  watch(3);
  assertEquals([watched.mayWait(1, 3), watched.mayWait(3, 1)], [true, false]);
  watched.ended(1, true);
  watch(1);
  assertEquals(watched.mayWait(3, 1), true);
});
