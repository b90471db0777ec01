import { assertEquals, assertMatch, assertStrictEquals } from "@std/assert";
import { Plan, planOf } from "../../../../lib/pipelines/plan/plan.ts";
import { edge, pipelineConfig } from "../../../fixtures/flow/pipelines.ts";
import {
  buffer,
  generated,
  logged,
  planFrom,
  postgres,
} from "../../../fixtures/flow/plans.ts";

Deno.test("a plan reads and compiles its pipeline once", () => {
  const plan = planFrom({ in: generated, out: logged });
  const { stages, pipeline } = plan;
  assertEquals([plan.faults, plan.warnings], [[], []]);
  assertStrictEquals(plan.running.stages, stages);
  assertStrictEquals(
    plan.named("p").withStages([...plan.config.stages]).pipeline,
    pipeline,
  );
});

Deno.test("a plan lists the faults of its graph, then of options, at the places that the user wrote", () => {
  const plan = planFrom(
    {
      in: generated,
      keep: 'function: "(r) => r"',
      out: "connector: { log: { level: loud } }",
    },
    "in -> kep -> out",
  );
  assertEquals(plan.pipeline, undefined);
  assertEquals(plan.faults.map(({ field }) => field), [
    "edges[0]",
    "stages[2].connector.log.level",
  ]);
});

Deno.test("a plan names what its connectors and its buffer create, by the id of the pipeline", () => {
  const plan = planFrom(
    { in: postgres("tables: [a]"), out: logged },
    undefined,
    buffer,
  );
  assertMatch(
    plan.named("shop").created.join(),
    /^replication slot "conveyor_shop_in_\w+",stream "kept"$/,
  );
});

Deno.test("a rule that came later does not apply to the plan of a stored pipeline", () => {
  const edges = [edge("in", "out", { recordType: "re:a" })];
  const config = pipelineConfig({ edges });
  assertMatch(planOf(config).faults[0]!.field, /^edges\[0\].condition/);
  assertEquals(new Plan(config).faults, []);
});
