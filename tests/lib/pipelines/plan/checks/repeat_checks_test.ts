import { assertEquals, assertMatch } from "@std/assert";
import { planFrom, postgres } from "../../../../fixtures/flow/plans.ts";

function warningsOf(source: string, sink: string): readonly string[] {
  const plan = planFrom({
    in: postgres(`query: "select * from a", ${source}`),
    out: postgres(`table: b, ${sink}`),
  });
  assertEquals(plan.faults, []);
  return plan.warnings;
}

Deno.test("a plan warns of a table that would get a row of a query twice", () => {
  const cursor = "cursor: id, key: [id]";
  for (const source of [cursor, "every: 1h"]) {
    assertMatch(warningsOf(source, "").join(), /"out" has no "on_conflict"/);
    assertEquals(warningsOf(source, "key: [id], on_conflict: update"), []);
    assertEquals(warningsOf(source, "on_conflict: error"), []);
  }
  assertEquals(warningsOf(cursor, "replace: true"), []);
  assertEquals(warningsOf("key: [id]", ""), []);
});
