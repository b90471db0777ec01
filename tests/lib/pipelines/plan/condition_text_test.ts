import { assertEquals } from "@std/assert";
import { edgeText } from "../../../../lib/pipelines/plan/condition_text.ts";

Deno.test("edgeText() has the condition of an edge, or the rules that lead along it", () => {
  const condition = { expression: 'json.city == "Oslo"' };
  assertEquals(edgeText({ toStage: "a" }, []), "");
  assertEquals(edgeText({ toStage: "a", condition }, []), condition.expression);
  const rules = [
    {
      name: "",
      priority: 1,
      targetStages: ["a"],
      condition: { not: { condition: { recordType: "paid" } } },
    },
    { name: "", priority: 0, targetStages: ["b"] },
  ];
  assertEquals(["a", "b", "c"].map((toStage) => edgeText({ toStage }, rules)), [
    'not record_type "paid"',
    "otherwise",
    "never",
  ]);
});
