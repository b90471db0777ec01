import { assertEquals } from "@std/assert";
import { Rate } from "../../../../lib/router/dashboard/rate.ts";

Deno.test("Rate follows a steady flow at once, and spreads no burst", () => {
  const ratesOf = (...counts: number[]) => {
    const rate = new Rate();
    return counts.map((records) => {
      rate.add(records);
      rate.endSurvey(2);
      return rate.perSecond;
    });
  };
  assertEquals(ratesOf(40, 40, 40, 80, 0), [20, 20, 20, 40, 0]);
  assertEquals(ratesOf(1, 0, 1, 0, 900, 0, 1), [0.5, 0, 0.5, 0, 450, 0, 0.5]);
  assertEquals(ratesOf(400, 0, 400, 0, 400, 0).slice(4), [100, 100]);
});
