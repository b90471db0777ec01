import { assertEquals } from "@std/assert";
import { RateCheck } from "../../../../../lib/connectors/shared/source/rate_check.ts";

/** The verdict after 200 records in a second without rests, and then these in rests. */
function slowsWith(records: number, ms: number): boolean {
  const check = new RateCheck();
  check.add(200, 1_000, false);
  check.add(records, ms, true);
  return check.restsSlowSenders;
}

Deno.test("RateCheck takes a rate that differs by chance, or that rises, for unharmed", () => {
  assertEquals(slowsWith(0, 0), false);
  assertEquals(slowsWith(3, 30), false);
  assertEquals(slowsWith(185, 1_000), false);
  assertEquals(slowsWith(900, 1_000), false);
});

Deno.test("RateCheck sees a large fall soon, and a small one later", () => {
  assertEquals(slowsWith(2, 60), true);
  assertEquals(slowsWith(16, 100), false);
  assertEquals(slowsWith(480, 3_000), true);
});
