import { assertEquals, assertStrictEquals } from "@std/assert";
import type { Plan } from "../../../../lib/pipelines/plan/plan.ts";
import {
  hostedPlans,
  storedPlan,
} from "../../../../lib/pipelines/plan/stored_plan.ts";
import type { Pipeline } from "../../../../proto/messages/state.ts";
import { configCodec } from "../../../fixtures/flow/pipelines.ts";
import { generated, logged, planFrom } from "../../../fixtures/flow/plans.ts";

function stored({ config }: Plan): Pipeline {
  return { config: configCodec.encode(config), enabled: true } as Pipeline;
}

Deno.test("storedPlan() keeps one plan for each version, with the state's `enabled`", () => {
  const first = stored(planFrom({ in: generated, out: logged }));
  const second = { ...first, enabled: false };
  assertStrictEquals(storedPlan(first), storedPlan(first));
  assertEquals([first, second].map((each) => storedPlan(each).config.enabled), [
    true,
    false,
  ]);
});

Deno.test("hostedPlans() leaves out pipelines of services, and bytes that are no pipeline", () => {
  const hosted = stored(planFrom({ in: generated, out: logged }));
  const others = [
    stored(planFrom({ in: "source: a", out: "sink: b" })),
    { ...hosted, config: Uint8Array.of(0xff) },
  ];
  const plans = hostedPlans([...others, hosted]);
  assertEquals(plans.map((each) => each === storedPlan(hosted)), [true]);
});
