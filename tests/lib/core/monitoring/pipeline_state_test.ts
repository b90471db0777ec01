import { assertEquals } from "@std/assert";
import { pipelineStateOf } from "../../../../lib/core/monitoring/pipeline_state.ts";

const atRest = {
  enabled: true,
  hasSettled: false,
  hasRecords: false,
  oldestMs: 0,
  problems: [],
  hasDeadLetters: false,
  isComplete: true,
};

Deno.test("pipelineStateOf() calls a pipeline idle only if that is known", () => {
  const cases = [
    [{}, "idle"],
    [{ isComplete: false }, "unknown"],
    [{ hasDeadLetters: true }, ""],
    [{ problems: [{ kind: "gap" }] }, ""],
    [{ problems: [{ kind: "source_starved" }] }, "held up"],
    [{ hasRecords: true }, "waiting"],
    [{ oldestMs: 6_000 }, "waiting"],
    [{ oldestMs: 6_000, hasSettled: true }, "behind"],
    [{ hasRecords: true, hasSettled: true }, "flowing"],
    [{ hasRecords: true, enabled: false }, "paused"],
  ] as const;
  for (const [facts, state] of cases) {
    assertEquals(pipelineStateOf({ ...atRest, ...facts }), state);
  }
});
