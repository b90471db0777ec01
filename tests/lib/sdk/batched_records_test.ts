import { assertEquals, assertLess } from "@std/assert";
import { batchedRecords } from "../../../lib/sdk/batched_records.ts";
import { pullBatchBytes } from "../../../lib/core/limits.ts";

async function* records(...shares: number[]) {
  for (const share of shares) {
    yield await Promise.resolve({
      payload: new Uint8Array(Math.floor(share * pullBatchBytes)),
    });
  }
}

async function sizes(
  source: ReturnType<typeof records>,
  recordsMax: number,
): Promise<number[]> {
  const { signal } = new AbortController();
  const batches = batchedRecords(source, () => recordsMax, signal);
  return (await Array.fromAsync(batches)).map(({ length }) => length);
}

Deno.test("batchedRecords() limits a batch by records and bytes, and sends a larger record alone", async () => {
  assertEquals(await sizes(records(0, 0, 0, 0, 0), 2), [2, 2, 1]);
  assertEquals(await sizes(records(0.4, 0.5, 0.2, 3, 0.1), 9), [2, 1, 1, 1]);
  assertEquals(await sizes(records(), 9), []);
});

Deno.test("batchedRecords() returns the available records while the source is slow", async () => {
  const { promise: more, resolve } = Promise.withResolvers<void>();
  const batches = batchedRecords(
    (async function* () {
      yield* records(0, 0);
      await more;
      yield* records(0);
    })(),
    () => 9,
    new AbortController().signal,
  );
  assertEquals((await batches.next()).value?.length, 2);
  resolve();
  assertEquals((await batches.next()).value?.length, 1);
  assertEquals((await batches.next()).done, true);
});

Deno.test("batchedRecords() ends when it is aborted, whatever its source does", async () => {
  const leaving = new AbortController();
  const batches = batchedRecords(
    (async function* () {
      yield* records(0);
      await new Promise(() => {});
    })(),
    () => 9,
    leaving.signal,
  );
  assertEquals((await batches.next()).value?.length, 1);
  const end = batches.next();
  leaving.abort();
  assertEquals((await end).done, true);
});

Deno.test("batchedRecords() does not wait for a full batch of a source that yields each millisecond", async () => {
  async function* ticks() {
    for (let n = 0; n < 100; n++) {
      await new Promise((resolve) => setTimeout(resolve, 1));
      yield* records(0);
    }
  }
  assertLess(Math.max(...await sizes(ticks(), 500)), 30);
});
