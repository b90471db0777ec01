import { assertEquals } from "@std/assert";
import { Plan, planOf } from "../../../../../lib/pipelines/plan/plan.ts";
import {
  assertDoes,
  book,
  orders,
  pulled,
} from "../../../../fixtures/state/checked_plans.ts";
import { linePlan } from "../../../../fixtures/state/stored_plans.ts";

Deno.test("a pulled sink refuses the options that it cannot follow", async () => {
  const line = (sink: object) => linePlan("p", [orders, sink]);
  const options = {
    on_error: "dead_letter",
    retry: { max_attempts: 2 },
    on_unavailable: "drop",
  };
  const { stages, ...rest } = line({ ...book, ...options }).config;
  const { serviceSelector } = line(pulled).config.stages[1];
  const config = {
    ...rest,
    stages: stages.with(1, { ...stages[1], serviceSelector }),
  };
  assertEquals(
    planOf(config).faults.map(({ field }) => field),
    ["on_error", "retry.max_attempts", "on_unavailable"]
      .map((name) => `stages[1].${name}`),
  );
  assertEquals(new Plan(config).faults, [], "a stored pipeline still opens");
  await assertDoes("nothing", line({ ...book, ...options }));
  await assertDoes("nothing", line(pulled));
  await assertDoes(
    "nothing",
    line({ ...pulled, on_error: "block", on_unavailable: "block" }),
  );
});
