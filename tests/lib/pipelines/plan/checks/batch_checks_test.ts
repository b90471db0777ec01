import { assertEquals, assertMatch } from "@std/assert";
import { generated, planFrom } from "../../../../fixtures/flow/plans.ts";

function warningsOf(target: string, batch: string): string {
  const out = `connector: { file: { ${target} } }, batch: { ${batch} }`;
  const plan = planFrom({ in: generated, out });
  assertEquals(plan.faults, []);
  return plan.warnings.join("\n");
}

Deno.test("a plan names the sizes that a stage loses by its batch, and its advice ends the warning", () => {
  const cases = [
    ["max_records: 20000", "max_bytes: 16777216"],
    ["max_bytes: 30000000", "max_records: 10000"],
    ["linger: 5s", "max_records: 10000, max_bytes: 16777216"],
  ] as const;
  for (const [set, advice] of cases) {
    assertMatch(
      warningsOf("folder: a", set),
      new RegExp(`"batch": ${advice}$`),
    );
    assertEquals(warningsOf("folder: a", `${set}, ${advice}`), "");
  }
});

Deno.test("a plan has no warning for small batches, or for a connector without sizes", () => {
  assertEquals(warningsOf("folder: a", "max_records: 10"), "");
  assertEquals(warningsOf("path: a.jsonl", "max_records: 20000"), "");
});
