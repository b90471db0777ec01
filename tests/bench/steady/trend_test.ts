import { assertEquals } from "@std/assert";
import { trendOf } from "./trend.ts";

const run = (valueAt: (minute: number) => number): number[] =>
  Array.from({ length: 60 }, (_, minute) => valueAt(minute));

Deno.test("trendOf() finds a growth of one a minute", () => {
  assertEquals(trendOf(run((minute) => 200 + minute), 8).isLevel, false);
});

Deno.test("trendOf() accepts a start that grows, and single peaks", () => {
  const samples = run((minute) =>
    200 + Math.min(minute, 20) + (minute % 5 === 4 ? 50 : 0)
  );
  const { isLevel, peak } = trendOf(samples, 8);
  assertEquals([isLevel, peak], [true, 270]);
});
