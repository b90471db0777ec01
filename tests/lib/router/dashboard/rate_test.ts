import { assertEquals } from "@std/assert";
import { Rate, RateWindow } from "../../../../lib/router/dashboard/rate.ts";

/** Each survey has its records and its seconds. */
function ratesOf(...surveys: (readonly [number, number])[]): number[] {
  const window = new RateWindow();
  const rate = new Rate();
  return surveys.map(([records, seconds]) => {
    rate.add(records);
    window.add(seconds);
    rate.endSurvey(window);
    return rate.perSecond;
  });
}

Deno.test("a rate is the count of the last 10 s, whatever came before", () => {
  const counts = [16, 16, 0, 0, 0, 0, 0, 0, 0, 0, 20, 0, 0, 0, 0, 0];
  assertEquals(
    ratesOf(...counts.map((count) => [count, 2] as const)),
    [8, 8, 32 / 6, 4, 3.2, 1.6, 0, 0, 0, 0, 2, 2, 2, 2, 2, 0],
  );
});

Deno.test("a rare survey makes the window longer only until the next one", () => {
  assertEquals(ratesOf([3_600, 3_600], [0, 2], [8, 2]), [1, 0, 2]);
});
