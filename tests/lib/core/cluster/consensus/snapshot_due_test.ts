import { assertEquals } from "@std/assert";
import {
  isSnapshotDue,
  slowLogBytes,
  slowLogMs,
} from "../../../../../lib/core/cluster/consensus/snapshot_due.ts";
import { snapshotLogBytes } from "../../../../../lib/core/cluster/consensus/settings.ts";

function isDue(addedBytes: number, elapsedMs: number, bytes = 0): boolean {
  const growth = { addedBytes, elapsedMs, snapshotBytes: () => bytes };
  return isSnapshotDue(growth, snapshotLogBytes);
}

Deno.test("isSnapshotDue() lets a fast log grow to its full size", () => {
  assertEquals(isDue(snapshotLogBytes - 1, slowLogMs - 1), false);
  assertEquals(isDue(snapshotLogBytes, 0, 2 ** 30), true);
});

Deno.test("isSnapshotDue() shortens a slow log after a time, unless it has hardly grown", () => {
  assertEquals(isDue(slowLogBytes, slowLogMs), true);
  assertEquals(isDue(slowLogBytes - 1, 100 * slowLogMs), false);
});

Deno.test("isSnapshotDue() does not write a large state again for a short log", () => {
  assertEquals(isDue(slowLogBytes, slowLogMs, 2 ** 26), false);
  assertEquals(isDue(2 ** 23, slowLogMs, 2 ** 26), true);
});
