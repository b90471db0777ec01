import { assertEquals, assertNotEquals } from "@std/assert";
import { rereadPauseWaits } from "../../../../lib/records/limits.ts";
import { DoubtTimes } from "../../../../lib/records/pull/doubt_times.ts";
import type { Doubt } from "../../../../lib/records/pull/share_record.ts";

const at = (cursor: number) => ({ cursor: `${cursor}`, epoch: 0 });
const waitMs = 100, moves = () => false;

function storedDoubt(times: DoubtTimes, cursor: number, nowMs: number): Doubt {
  times.overtaken(at(cursor), waitMs, nowMs);
  const doubt = times.unstored!;
  times.stored();
  return doubt;
}

Deno.test("DoubtTimes begins a wait when the target takes records, and again at each own doubt", () => {
  const times = new DoubtTimes("t"), doubt = storedDoubt(times, 1, 0);
  const dueAt = (nowMs: number) => times.due([doubt], moves, nowMs);
  assertEquals(times.due([doubt], () => true, 0), undefined);
  assertEquals(times.due([doubt], () => true, 500), undefined);
  assertEquals([dueAt(599), dueAt(600)], [undefined, doubt]);
  assertEquals(storedDoubt(times, 5, 600).leaseId, doubt.leaseId);
  assertEquals([dueAt(600), dueAt(700)], [undefined, doubt]);
});

Deno.test("DoubtTimes reads no record forever for a target that keeps timing out", () => {
  const times = new DoubtTimes("t"), pauseMs = rereadPauseWaits * waitMs;
  const first = storedDoubt(times, 1, 0);
  times.done(first, 0);
  const second = storedDoubt(times, 1, pauseMs - 1);
  assertEquals(second.from, { epoch: 0 });
  // A gap with the id of an earlier one would not be stored.
  assertNotEquals(second.leaseId, first.leaseId);
  times.done(second, pauseMs - 1);
  assertEquals(storedDoubt(times, 9, pauseMs).from, at(9));
});

Deno.test("DoubtTimes keeps the place of an unstored doubt before the cursor", () => {
  const times = new DoubtTimes("t");
  times.overtaken(at(5), waitMs, 0);
  times.overtaken(at(8), waitMs, 0);
  assertEquals(times.unstored?.from, at(5));
  times.wentBack(at(2));
  assertEquals(times.unstored?.from, at(2));
});
