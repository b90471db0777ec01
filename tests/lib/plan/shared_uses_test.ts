import { assertEquals, assertMatch } from "@std/assert";
import { keyWarnings } from "../../../lib/plan/key_collisions.ts";
import {
  book,
  credit,
  debit,
  orders,
} from "../../fixtures/state/checked_plans.ts";
import { linePlan } from "../../fixtures/state/stored_plans.ts";

Deno.test("a list of pipelines names the rival, and never the pipeline itself", () => {
  const first = linePlan("p", [orders, debit, book]);
  const second = linePlan("q", [orders, credit, book]);
  assertMatch(
    keyWarnings(second, [first, second]).join(),
    /"book" with those of pipeline "p"\./,
  );
  assertEquals(keyWarnings(first, [first]), []);
});
