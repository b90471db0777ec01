import { assertEquals } from "@std/assert";
import { secretFaults } from "../../../../../lib/pipelines/plan/checks/secret_checks.ts";
import {
  generated,
  logged,
  planFrom,
} from "../../../../fixtures/flow/plans.ts";

Deno.test("a function's secret needs a reference", () => {
  const plan = planFrom({
    in: generated,
    keep:
      'function: { code: "(r) => r", secrets: { a: plain, b: "${env:B}" } }, config: { c: "${env:C}" }',
    out: logged,
  });
  assertEquals(secretFaults(plan).map(({ field }) => field), [
    'stages[1].function.secrets["a"]',
  ]);
});
