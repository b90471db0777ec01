import { assertEquals } from "@std/assert";
import { keyedStages } from "../../../../lib/pipelines/plan/keyed_columns.ts";
import { file } from "../../../fixtures/flow/edits.ts";
import { logged, planFrom } from "../../../fixtures/flow/plans.ts";

const dedupe = (key: string) => `dedupe: { key: ${key}, within: 1h }`;

Deno.test("keyedStages() finds the columns in each key behind a source", () => {
  const plan = planFrom({
    in: file,
    a: dedupe("[json.order.id, json.order.day, json.shop]"),
    f: "function: 'export default (r) => r'",
    b: dedupe("text"),
    c: dedupe("idempotency_key"),
    out: logged,
  });
  assertEquals(
    keyedStages(plan, "in").map((each) => ({ ...each, stage: each.stage.id })),
    [
      {
        stage: "a",
        columns: ["order", "shop"],
        hasAll: false,
        mayHaveOthers: false,
      },
      { stage: "b", columns: [], hasAll: true, mayHaveOthers: true },
    ],
  );
});
