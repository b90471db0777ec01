import { assertEquals } from "@std/assert";
import { WatchedRecords } from "../../../../../lib/records/flow/acks/watched_records.ts";

Deno.test("WatchedRecords lets no records wait in a circle", () => {
  const watched = new WatchedRecords();
  const watch = (slot: number) =>
    watched.add(slot, { deadLettered: () => {}, ended: () => {} });
  [1, 2, 3].forEach(watch);
  assertEquals(
    [watched.waitFor(1, 2), watched.waitFor(2, 3), watched.waitFor(3, 1)],
    [true, true, false],
  );
  watched.ended(1, true);
  watch(1);
  assertEquals(watched.waitFor(3, 1), true);
});
