import { assertEquals } from "@std/assert";
import {
  SeenNumbers,
  seenRunsMax,
} from "../../../../../lib/core/flow/acks/seen_numbers.ts";

Deno.test("a number before the first record, or in a gap, was not seen", () => {
  const seen = new SeenNumbers();
  for (const low of [700, 701, 950, 3, 0xffff_ffff]) seen.add(low, 0);
  seen.add(0, 1);
  assertEquals(
    [0, 3, 699, 700, 701, 702, 950, 0xffff_ffff].filter((it) =>
      seen.has(it, 0)
    ),
    [3, 700, 701, 950, 0xffff_ffff],
  );
  assertEquals([seen.has(0, 1), seen.has(700, 1)], [true, false]);
});

Deno.test("only the latest runs are kept", () => {
  const seen = new SeenNumbers();
  for (let run = 0; run <= seenRunsMax + 1; run++) seen.add(2 * run, 0);
  assertEquals([seen.has(0, 0), seen.has(2, 0)], [false, true]);
});
