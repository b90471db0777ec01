import { assertEquals } from "@std/assert";
import { Series } from "../../../../lib/router/dashboard/series.ts";

Deno.test("Series keeps one hour of points, in order even if the clock is set back", () => {
  const series = new Series(true);
  for (let n = 1; n <= 400; n++) {
    series.addFinished(50, [50]);
    series.addPoint(n * 10_000, 10);
  }
  assertEquals(series.trend.points.length, 360);
  assertEquals(series.trend.points[0], {
    atMs: 410_000,
    rate: 5,
    waiting: 0,
    oldestMs: 0,
    p50Ms: 0.5,
    p99Ms: 0.99,
  });
  series.addPoint(415_000, 10);
  assertEquals(series.trend.points.map(({ atMs }) => atMs), [410_000, 415_000]);
});

Deno.test("Series shows a latency until the second point after its records", () => {
  const series = new Series(false);
  series.addFinished(1, [1]);
  series.addPoint(1, 10);
  assertEquals(series.figures.p50Ms, 0.5);
  series.addPoint(2, 10);
  assertEquals([series.figures.p50Ms, series.trend.points], [null, []]);
});
