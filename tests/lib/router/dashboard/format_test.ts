import { assertEquals } from "@std/assert";
import {
  Histogram,
  quantileMs,
} from "../../../../lib/core/monitoring/histogram.ts";
import {
  causeFirst,
  duration,
  lag,
  latency,
} from "../../../../lib/router/dashboard/page/format.ts";

Deno.test("latency() gives no figure for the wide buckets of a histogram", () => {
  const shown = [50_000, 50_001, 58_000, 900_000].map((ms) => {
    const histogram = new Histogram();
    histogram.observe(ms, 100);
    return latency(quantileMs(histogram.counts, 0.99)!);
  });
  assertEquals(shown, ["50 s", "over 50 s", "over 50 s", "over 50 s"]);
  assertEquals(latency(null), "–");
});

Deno.test("causeFirst() begins with the words of the service, and keeps other errors", () => {
  const call = 'Cannot call "/a.B/Write": No "a/b": full\nsince noon';
  assertEquals(
    [`INTERNAL: ${call}`, call, "INTERNAL: Full", ""].map(causeFirst),
    [
      'No "a/b": full\nsince noon (INTERNAL in Write)',
      'No "a/b": full\nsince noon (in Write)',
      "INTERNAL: Full",
      "",
    ],
  );
});

Deno.test("duration() takes its unit after the rounding", () => {
  assertEquals(
    [0, 994, 999.6, 1_500, 59_000, 59_700, 3_590_000, 86_000_000].map(duration),
    ["0 ms", "990 ms", "1 s", "1.5 s", "59 s", "1 min", "1 h", "1 d"],
  );
});

Deno.test("lag() writes the unit of one thing in the singular", () => {
  const units = ["records", "batches", "entries", "changes", "bytes"];
  assertEquals(
    units.map((unit) => lag([{ amount: 1, unit }])),
    ["1 record", "1 batch", "1 entry", "1 change", "1 byte"],
  );
});
