import { assertEquals, assertRejects } from "@std/assert";
import { ConveyorError } from "../../../../../lib/base/errors.ts";
import { KnownLease } from "../../../../../lib/router/hosting/worker/known_lease.ts";

Deno.test("KnownLease asks only when its time is over, and trusts no answer from before a pause", async () => {
  let nowMs = 0, pauseMs = 0, untilMs = 1_000, questions = 0;
  const lease = new KnownLease((id) => {
    const leftMs = id === "a" ? untilMs - nowMs : 0;
    questions++;
    nowMs += pauseMs;
    return Promise.resolve(leftMs);
  }, { nowMs: () => 0, monotonicMs: () => nowMs });
  const check = lease.checkOf("a")!;
  await check();
  nowMs = 999;
  await check();
  assertEquals(questions, 1);
  await assertRejects(lease.checkOf("earlier")!, ConveyorError, "has ended");
  [nowMs, untilMs, pauseMs] = [1_000, 2_000, 5_000];
  await assertRejects(check, ConveyorError, "has ended");
  assertEquals(lease.checkOf(undefined), undefined);
});
