import { assertEquals } from "@std/assert";
import { Pace } from "../../../../../../lib/core/flow/scheduling/quota/pace.ts";

const at = (startMs: number) => ({ records: 1, startMs, endMs: startMs });

/** The gap after calls that pass at these times, each after refusals for 200 ms. */
function gapAfter(...times: number[]): number {
  const pace = new Pace();
  for (const ms of times) {
    pace.refused(at(ms - 200));
    pace.refused(at(ms));
    pace.countFrom(at(ms));
    pace.passed(at(ms));
  }
  return Math.round(pace.waitMs(times.at(-1)!) / 10) * 10;
}

Deno.test("The calls between two refusals show the pace", () => {
  assertEquals(gapAfter(1_000, 1_200, 1_400), 200);
});

Deno.test("Neither one outage nor a time without records sets a pace", () => {
  assertEquals(gapAfter(1_000), 0);
  assertEquals(gapAfter(1_000, 600_000), 0);
});
