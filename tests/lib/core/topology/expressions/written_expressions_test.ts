import { assertEquals } from "@std/assert";
import { expressionsOf } from "../../../../../lib/core/topology/expressions/written_expressions.ts";

Deno.test("the valid expressions of edges and rules are listed with their stages", () => {
  const conditions = [{ expression: "1 > 0" }, { expression: "1 >" }];
  const found = expressionsOf({
    edges: [{ fromStage: "a", condition: { or: { conditions } } }, {}],
    stages: [{
      id: "b",
      routingRules: [{ condition: { expression: "true" } }],
    }],
  });
  assertEquals(found.map(({ stageId, source }) => [stageId, source]), [
    ["a", "1 > 0"],
    ["b", "true"],
  ]);
});
