import { assertEquals } from "@std/assert";
import { activityOf } from "../../../../lib/router/dashboard/pipeline_activity.ts";

const atRest = {
  enabled: true,
  problems: [],
  deadLetters: 0,
  isComplete: true,
  ...{ rate: 0, waiting: 0, oldestMs: 0, p50Ms: null, p99Ms: null },
};

Deno.test("activityOf() calls a pipeline idle only if that is known", () => {
  const cases = [
    [{}, "idle"],
    [{ isComplete: false }, "unknown"],
    [{ deadLetters: 1 }, ""],
    [{ problems: [{ kind: "gap" }] }, ""],
    [{ problems: [{ kind: "source_starved" }] }, "held up"],
    [{ oldestMs: 6_000 }, "waiting"],
    [{ oldestMs: 6_000, rate: 1 }, "behind"],
    [{ waiting: 1, rate: 1 }, "flowing"],
    [{ waiting: 1, enabled: false }, "paused"],
  ] as const;
  for (const [facts, activity] of cases) {
    assertEquals(activityOf({ ...atRest, ...facts }), activity);
  }
});
