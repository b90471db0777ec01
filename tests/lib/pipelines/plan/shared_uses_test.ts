import { assertEquals } from "@std/assert";
import { producerRivals } from "../../../../lib/pipelines/plan/producer_keys.ts";
import { othersAmong } from "../../../../lib/pipelines/plan/shared_uses.ts";
import {
  book,
  credit,
  debit,
  orders,
} from "../../../fixtures/state/checked_plans.ts";
import { linePlan } from "../../../fixtures/state/stored_plans.ts";

Deno.test("a list of pipelines names the rival, and never the pipeline itself", () => {
  const first = linePlan("p", [orders, debit, book]);
  const second = linePlan("q", [orders, credit, book]);
  const [found] = producerRivals(second, othersAmong(second, [first, second]));
  assertEquals(found.rival, 'pipeline "p"');
  assertEquals(producerRivals(first, othersAmong(first, [first])), []);
});
