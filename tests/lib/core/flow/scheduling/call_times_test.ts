import { assertEquals } from "@std/assert";
import { CallTimes } from "../../../../../lib/core/flow/scheduling/call_times.ts";

function fixedOf(...calls: [records: number, ms: number][]): number[] {
  const times = new CallTimes();
  for (const [records, ms] of calls) times.add(records, records, ms);
  return [times.fixed.likelyMs, times.fixed.sureMs].map(Math.round);
}

Deno.test("Two sizes suggest the fixed time of a call, and a third one makes it sure", () => {
  assertEquals(fixedOf([8, 280], [8, 280]), [0, 0]);
  assertEquals(fixedOf([1, 210], [8, 280]), [200, 0]);
  assertEquals(fixedOf([1, 210], [8, 280], [64, 840]), [200, 200]);
});

Deno.test("Uneven times show no sure fixed time", () => {
  assertEquals(fixedOf([1, 900], [2, 100], [4, 1_500], [8, 700])[1], 0);
});
