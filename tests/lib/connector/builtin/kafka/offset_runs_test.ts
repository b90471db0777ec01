import { assertEquals } from "@std/assert";
import { OffsetRuns } from "../../../../../lib/connector/builtin/kafka/offset_runs.ts";

Deno.test("OffsetRuns returns each offset, also around the gaps of a compacted topic", () => {
  const offsets = [1, 2, 3, 7, 9, 10, 2 ** 40, 2 ** 40 + 1];
  const runs = new OffsetRuns();
  assertEquals(runs.last, undefined);
  for (const offset of offsets) runs.add(offset);
  assertEquals(offsets.map((_, i) => runs.at(i)), offsets);
  assertEquals(runs.last, 2 ** 40 + 1);
});
