import { assertEquals } from "@std/assert";
import { Rejection } from "../../../../../lib/core/flow/acks/rejection.ts";
import { RefusedSeries } from "../../../../../lib/core/flow/admission/refused_series.ts";
import { batchIdOf } from "../../../../../lib/core/records/batch_marks.ts";

const batch = (series?: number, reason = Rejection.NoPipeline) => ({
  batchId: batchIdOf(1, { series }),
  reasons: Uint8Array.of(reason),
});

Deno.test("RefusedSeries keeps only the latest series that no pipeline has taken", () => {
  const refused = new RefusedSeries();
  const has = (...all: (number | undefined)[]) =>
    all.map((series) => refused.has(batch(series)));
  refused.note(batch(0));
  refused.note(batch(1, Rejection.TooLarge));
  refused.note(batch());
  assertEquals(has(0, 1, undefined), [true, false, false]);
  for (let series = 2; series < 2_000; series++) refused.note(batch(series));
  assertEquals(has(0, 1_999), [false, true]);
});
