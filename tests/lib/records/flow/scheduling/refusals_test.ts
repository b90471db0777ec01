import { assertEquals } from "@std/assert";
import { Refusals } from "../../../../../lib/records/flow/scheduling/refusals.ts";

Deno.test("A stage is paced after two separate refusals, and only for a while", () => {
  const refusals = new Refusals();
  refusals.passed(0, 100);
  refusals.passed(50, 110);
  assertEquals(refusals.isPaced(110), false);
  refusals.passed(200, 300);
  assertEquals(refusals.isPaced(300), true);
  assertEquals(refusals.isPaced(600_000), false);
});

Deno.test("A bad record ends the patience with refusals, unless the service shows a quota", () => {
  const refusals = new Refusals();
  refusals.convicted("900 tokens are too many", 0);
  assertEquals(refusals.meansRecord("950 tokens are too many"), true);
  assertEquals(refusals.meansRecord("rate limit reached"), false);
  refusals.passed(0, 100);
  refusals.convicted("busy", 200);
  assertEquals(refusals.meansRecord("busy"), false);
});
