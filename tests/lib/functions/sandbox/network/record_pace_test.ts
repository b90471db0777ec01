import { assert, assertEquals } from "@std/assert";
import { RecordPace } from "../../../../../lib/functions/sandbox/network/record_pace.ts";

/** Runs records one by one until 300 have passed. A refusal is followed by a short backoff. */
function run(allows: (passed: number, nowMs: number) => boolean) {
  const pace = new RecordPace();
  let nowMs = 0, waitedMs = 0, refusals = 0;
  for (let passed = 0; passed < 300;) {
    const waitMs = pace.waitMs(0, nowMs);
    waitedMs += waitMs;
    pace.began(nowMs += waitMs);
    if (allows(passed, nowMs)) {
      pace.passed(nowMs, ++nowMs);
      passed++;
    } else {
      pace.refused(nowMs, ++nowMs, 0);
      refusals++;
      nowMs += 50;
    }
  }
  return { nowMs, waitedMs, refusals };
}

Deno.test("Records keep to a quota with few refusals", () => {
  const { nowMs, refusals } = run((passed, nowMs) => passed <= nowMs / 200);
  assert(nowMs < 63_000 && refusals < 90, `${nowMs} ms, ${refusals} refusals`);
});

Deno.test("Rare refusals set no pace", () => {
  let requests = 0;
  assertEquals(run(() => ++requests % 20 > 0).waitedMs, 0);
});
