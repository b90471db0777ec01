import { assertEquals } from "@std/assert";
import { CallSize } from "../../../../../lib/core/flow/scheduling/call_size.ts";

const settings = { firstRecords: 1, isGiven: false, timeoutMs: 30_000 };

function sizesOf(size: CallSize, recordMs: number): number[] {
  return Array.from({ length: 5 }, () => {
    const records = size.of(2_000, 1);
    size.began(records, 1);
    size.passed(records, records, records * recordMs);
    return records;
  });
}

Deno.test("Calls grow until they are full or take a second", () => {
  assertEquals(sizesOf(new CallSize(settings), 0.01), [1, 8, 64, 512, 2_000]);
  assertEquals(sizesOf(new CallSize(settings), 30), [1, 8, 33, 33, 33]);
});

Deno.test("A given size counts until a call is cut, and calls then take half of that time", () => {
  const size = new CallSize({ ...settings, isGiven: true });
  assertEquals(size.of(2_000, 1), 2_000);
  size.cut(2_000, 5_000);
  assertEquals(sizesOf(size, 30), [1, 8, 64, 83, 83]);
});

Deno.test("A failure halves the calls until a record turns out to be its cause", () => {
  const size = new CallSize({ ...settings, firstRecords: undefined });
  size.failed(100, 1);
  assertEquals(size.of(100, 1), 50);
  size.restore();
  assertEquals(size.of(100, 1), 100);
});
