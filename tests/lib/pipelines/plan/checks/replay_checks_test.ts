import { assertEquals, assertMatch } from "@std/assert";
import { resetRefusal } from "../../../../../lib/pipelines/plan/checks/replay_checks.ts";
import { logged, planFrom, postgres } from "../../../../fixtures/flow/plans.ts";

Deno.test("resetRefusal() says why a source of the pipeline cannot go back", () => {
  const refusal = (source: string, id = "p/in") =>
    resetRefusal(planFrom({ in: source, out: logged }), id);
  assertMatch(refusal(postgres("tables: [a]"))!, /set existing_rows: true/);
  assertEquals(refusal(postgres("tables: [a]"), "q/in"), undefined);
  assertEquals(
    refusal(postgres("tables: [a], existing_rows: true")),
    undefined,
  );
});
