import { assertEquals } from "@std/assert";
import { numbers } from "../../../../lib/core/monitoring/exposition.ts";
import { pullMetrics } from "../../../../lib/core/pull/pull_metrics.ts";

Deno.test("pullMetrics() counts pulls, and those that fail", () => {
  const pulls = [{ trouble: undefined }, { trouble: new Error("away") }];
  assertEquals(Object.fromEntries(numbers([() => pullMetrics(pulls)])), {
    conveyor_pulls: 2,
    conveyor_pulls_failing: 1,
  });
});
