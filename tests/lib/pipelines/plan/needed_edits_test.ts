import { assertEquals, assertMatch } from "@std/assert";
import { neededEdits } from "../../../../lib/pipelines/plan/needed_edits.ts";
import { Plan } from "../../../../lib/pipelines/plan/plan.ts";
import { edge, pipelineConfig } from "../../../fixtures/flow/pipelines.ts";

const editsFor = (condition: object) =>
  neededEdits(
    new Plan(pipelineConfig({ edges: [edge("in", "out", condition)] })),
  );

Deno.test("neededEdits() names the field, the rule and the value of a refused condition", () => {
  const [first, ...others] = editsFor({ recordType: "re:^order" });
  assertEquals([first.stage.id, first.isCertain, others], ["in", true, []]);
  assertMatch(
    first.edit,
    /^Correct edges\[0\].condition.record_type, which must .*found "re:\^order"$/,
  );
  assertEquals(editsFor({ recordType: "order*" }), []);
});
