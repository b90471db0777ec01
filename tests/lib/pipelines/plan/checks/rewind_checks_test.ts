/** What a reset says about the sinks that it sends settled records to. */
import { assertEquals, assertMatch } from "@std/assert";
import {
  repeatWarning,
  rewindRefusal,
} from "../../../../../lib/pipelines/plan/checks/rewind_checks.ts";
import { planFrom } from "../../../../fixtures/flow/plans.ts";

const url = "postgres://localhost/shop";
const planWith = (connector) =>
  planFrom({
    in: "source: shop",
    out: `connector: ${JSON.stringify(connector)}`,
  });
const warningOf = (connector, isExactlyOnce = false) =>
  repeatWarning(planWith(connector).stages[1], isExactlyOnce) ?? "";

Deno.test("each sink that will not change is named", () => {
  const table = (more) => ({ postgres: { url, table: "t", ...more } });
  const index = { url: "http://localhost:9200", index: "t" };
  const columns = { id: "idempotency_key", n: "json.n" };
  for (
    const [connector, text] of [
      [table({ key: ["id"], on_conflict: "nothing" }), /drops repeats/],
      [table({}), /makes a second row/],
      [table({ key: ["id"], on_conflict: "update", columns }), /^$/],
      [{ elasticsearch: index }, /drops repeats/],
      [{ elasticsearch: { ...index, id: "json.id" } }, /^$/],
      [{ http: { url: "http://localhost" } }, /If its target drops repeats/],
      [{ log: {} }, /^$/],
    ]
  ) assertMatch(warningOf(connector), text);
  assertMatch(warningOf({ log: {} }, true), /"out" drops repeats/);
});

Deno.test("a mirror gets no settled record", () => {
  const plan = planWith({ postgres: { url, mirror: true } });
  assertMatch(rewindRefusal(plan, plan.stages), /conveyor recopy/);
  assertEquals(rewindRefusal(plan, plan.stages.slice(0, 1)), undefined);
});
