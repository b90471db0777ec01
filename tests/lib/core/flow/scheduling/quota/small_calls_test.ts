import { assertEquals } from "@std/assert";
import { SmallCalls } from "../../../../../../lib/core/flow/scheduling/quota/small_calls.ts";

const at = (startMs: number, records = 16) => ({
  records,
  startMs,
  endMs: startMs,
});

/** In each second, so many calls of up to 16 records pass, and then one is refused. */
function after(...seconds: number[]): SmallCalls {
  const trial = new SmallCalls();
  for (const [second, calls] of seconds.entries()) {
    const call = at(1_000 * second, Math.min(16, trial.recordsMax));
    for (let n = 0; n < calls; n++) trial.passed(call);
    trial.refused(call);
  }
  return trial;
}

Deno.test("Calls get smaller while as many records pass", () => {
  assertEquals(after(3).recordsMax, Infinity);
  assertEquals(after(3, 3).recordsMax, 4);
  assertEquals(after(3, 3, 12, 48).recordsMax, 1);
});

Deno.test("Calls get large again if the quota counts calls, and stay so", () => {
  assertEquals(after(3, 3, 3).recordsMax, Infinity);
  assertEquals(after(3, 3, 3, 3, 3).recordsMax, Infinity);
});

Deno.test("Calls get large again if small ones do not use up the quota", () => {
  const trial = after(3, 3);
  trial.passed(at(100_000, 4));
  assertEquals(trial.recordsMax, Infinity);
});
