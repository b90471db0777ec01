import { assertEquals } from "@std/assert";
import { numbers } from "../../../../lib/core/monitoring/exposition.ts";
import {
  Histogram,
  quantileMs,
} from "../../../../lib/core/monitoring/histogram.ts";

Deno.test("Histogram has cumulative buckets that include their bound", () => {
  const histogram = new Histogram();
  histogram.observe(10, 500);
  histogram.observe(11, 1_000);
  histogram.observe(1e6, 1);
  const samples = [
    ...histogram.samples(),
    ...histogram.samples({ stage: "b" }),
  ];
  const values = numbers([
    () => [{ name: "t", kind: "histogram", help: "", samples }],
  ]);
  assertEquals(
    ["0.005", "0.01", "0.025", "300", "+Inf"].map((le) =>
      values.get(`t_bucket{le="${le}"}`)
    ),
    [0, 500, 1_500, 1_500, 1_501],
  );
  assertEquals(values.get('t_bucket{stage="b",le="0.01"}'), 500);
  assertEquals([values.get("t_sum"), values.get("t_count")], [1_016, 1_501]);
});

Deno.test("quantileMs() interpolates in a bucket, and stops at the last bound", () => {
  const histogram = new Histogram();
  assertEquals(quantileMs(histogram.counts, 0.5), undefined);
  histogram.observe(7, 100);
  assertEquals(quantileMs(histogram.counts, 0.5), 7.5);
  histogram.observe(1e9, 100);
  assertEquals(quantileMs(histogram.counts, 0.99), 300_000);
});
