import { assertEquals } from "@std/assert";
import { DoubtTimes } from "../../../../lib/core/pull/doubt_times.ts";
import type { InDoubtWrite } from "../../../../lib/core/pull/assignment_record.ts";

Deno.test("a wait begins when records settle or none is in flight, and again when a call joins", () => {
  const times = new DoubtTimes();
  const doubt: InDoubtWrite = { leaseId: "a", from: { epoch: 0 }, waitMs: 30 };
  const isDue = (nowMs: number, records: number, settled: number, it = doubt) =>
    times.due([it], { records, settled }, nowMs) !== undefined;
  assertEquals([isDue(0, 1, 0), isDue(50, 1, 0)], [false, false]);
  assertEquals([isDue(79, 1, 1), isDue(80, 1, 1)], [false, true]);
  const joined = { ...doubt, revision: 2 };
  assertEquals(
    [isDue(80, 0, 1, joined), isDue(110, 0, 1, joined)],
    [false, true],
  );
});
