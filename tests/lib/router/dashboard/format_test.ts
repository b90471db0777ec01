import { assertEquals } from "@std/assert";
import {
  Histogram,
  quantileMs,
} from "../../../../lib/core/monitoring/histogram.ts";
import {
  causeFirst,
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
