import { assertEquals, assertRejects } from "@std/assert";
import { MergedBatches } from "../../../../lib/core/pull/merged_batches.ts";

/** A stream of one-byte batches that counts how many were requested. */
class Counted {
  asked = 0;

  async *batches(...values: readonly number[]): AsyncGenerator<Uint8Array> {
    for (const value of values) {
      this.asked++;
      yield await Promise.resolve(Uint8Array.of(value));
    }
  }
}

async function* broken(): AsyncGenerator<Uint8Array> {
  yield await Promise.resolve(Uint8Array.of(9));
  throw new Error("broken");
}

Deno.test("MergedBatches returns the batches of all streams, each in order, and ends when all have ended", async () => {
  const merged = new MergedBatches();
  const added = [
    merged.add(new Counted().batches(1, 2, 3)),
    merged.add(new Counted().batches(4, 5, 6)),
  ];
  const values = (await Array.fromAsync(merged)).map(([value]) => value!);
  await Promise.all(added);
  assertEquals(values.filter((value) => value < 4), [1, 2, 3]);
  assertEquals(values.filter((value) => value > 3), [4, 5, 6]);
});

Deno.test("MergedBatches requests a batch only after the previous one was used", async () => {
  const merged = new MergedBatches();
  const counted = new Counted();
  const added = merged.add(counted.batches(1, 2, 3));
  for await (const [value] of merged) {
    assertEquals(counted.asked, value);
    if (value === 2) break;
  }
  merged.close();
  await added;
  // This batch was requested before reading ended.
  assertEquals(counted.asked, 3);
});

Deno.test("MergedBatches continues without a stream that failed", async () => {
  const merged = new MergedBatches();
  const added = merged.add(broken());
  const failed = assertRejects(() => added, Error, "broken");
  const good = merged.add(new Counted().batches(1, 2));
  const values = (await Array.fromAsync(merged)).map(([value]) => value!);
  await Promise.all([failed, good]);
  assertEquals(values.sort(), [1, 2, 9]);
});
