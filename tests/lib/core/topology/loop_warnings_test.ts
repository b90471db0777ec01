import { assertEquals, assertStringIncludes } from "@std/assert";
import { loopWarnings } from "../../../../lib/core/topology/loop_warnings.ts";
import type { Condition } from "../../../../proto/messages/router.ts";
import {
  edge,
  pipelineConfig,
  rule,
  stage,
} from "../../../fixtures/flow/pipelines.ts";

const nested = {
  expression: "record.json.a.exists(x, record.json.b.all(y, x > y))",
};

function atEdge(condition: Condition): readonly string[] {
  return loopWarnings(
    pipelineConfig({ edges: [edge("in", "out", condition)] }),
  );
}

Deno.test("loopWarnings() advises a function for nested loops, in edges, rules and inner conditions", () => {
  const [warning = ""] = atEdge(nested);
  assertStringIncludes(warning, 'after stage "in" has nested loops');
  assertStringIncludes(warning, "in a function");
  const inner = { or: { conditions: [{ not: { condition: nested } }] } };
  assertEquals(atEdge(inner), [warning]);
  const routingRules = [rule(1, ["out"], nested)];
  const stages = [stage("in", "source", { routingRules })];
  assertEquals(loopWarnings(pipelineConfig({ stages })), [warning]);
});

Deno.test("loopWarnings() says nothing of loops in a row", () => {
  const expression =
    "record.json.a.exists(x, x > 1) && record.json.b.all(y, y > 1)";
  assertEquals(atEdge({ expression }), []);
  assertEquals(atEdge({ recordType: "order" }), []);
});
