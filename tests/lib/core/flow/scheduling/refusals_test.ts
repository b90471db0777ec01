import { assertEquals } from "@std/assert";
import { Refusals } from "../../../../../lib/core/flow/scheduling/refusals.ts";

Deno.test("A stage is paced after two separate refusals, and only for a while", () => {
  const refusals = new Refusals();
  refusals.passed(0, 100);
  refusals.passed(50, 110);
  assertEquals(refusals.isPaced(110), false);
  refusals.passed(200, 300);
  assertEquals(refusals.isPaced(300), true);
  assertEquals(refusals.isPaced(600_000), false);
});
