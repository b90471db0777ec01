import { assertEquals } from "@std/assert";
import { partitionStarts } from "../../../../../lib/core/flow/admission/partition_starts.ts";

/** Each letter of `sources` is the source of a record. */
function startsOf(sources: string, ...partitions: number[]): readonly number[] {
  return partitionStarts({
    count: sources.length,
    sourceIds: [...sources],
    partitions: Uint32Array.from(partitions),
  });
}

Deno.test("partitionStarts() lists alternating partitions once", () => {
  assertEquals(startsOf("aaaaa", 0, 31, 0, 31, 2), [0, 1, 4]);
  assertEquals(startsOf("", 7), []);
});

Deno.test("partitionStarts() tells apart sources, and partitions with the same low bits", () => {
  assertEquals(startsOf("abbbc", 1, 1, 1, 40, 40), [0, 1, 3, 4]);
  assertEquals(startsOf("aaaaa", 32, 32, 0, 64, 2 ** 32 - 1), [0, 2, 3, 4]);
});
