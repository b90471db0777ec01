import { assertEquals, assertMatch } from "@std/assert";
import {
  resetRefusal,
  warningsBehind,
} from "../../../lib/plan/replay_checks.ts";
import {
  generated,
  logged,
  planFrom,
  postgres,
} from "../../fixtures/flow/plans.ts";

Deno.test("warningsBehind() names the sinks behind a stage in which an old record overwrites a row", () => {
  const plan = planFrom({
    in: generated,
    blind: postgres("table: a, on_conflict: update"),
    versioned: postgres("table: b, on_conflict: update, version: v"),
  }, "in -> blind, in -> versioned");
  assertMatch(
    warningsBehind(plan, ["in"]).join(),
    /^Warning: stage "blind" of pipeline "p" .* newer row$/,
  );
  assertEquals(warningsBehind(plan, ["versioned"]), []);
});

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
