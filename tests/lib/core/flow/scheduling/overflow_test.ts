import { assertEquals } from "@std/assert";
import { Overflow } from "../../../../../lib/core/flow/scheduling/overflow.ts";

Deno.test("Overflow wants other pods from a long wait until 10 s after it", () => {
  const overflow = new Overflow(30_000, () => 1_000);
  const waits = [[499, 0], [500, 1], [0, 10_000], [0, 10_001]] as const;
  const wanted = waits.map(([waitedMs, nowMs]) => {
    overflow.noteWait(waitedMs, nowMs);
    return overflow.replicasWanted;
  });
  assertEquals(wanted, [0, 15, 15, 0]);
});

Deno.test("Overflow wants no second call that would time out behind the first", () => {
  const overflow = new Overflow(30_000, () => 15_000);
  overflow.noteWait(60_000, 0);
  assertEquals(overflow.replicasWanted, 1);
});
