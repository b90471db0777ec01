import { assertEquals } from "@std/assert";
import {
  fetchedAhead,
  objectsAheadBytesMax,
  objectsAheadMax,
} from "../../../../lib/connectors/s3/fetched_ahead.ts";
import { objectRangeBytes } from "../../../../lib/connectors/s3/limits.ts";

const { signal } = new AbortController();
const objectsOf = (count: number, size: number) =>
  Array.from(
    { length: count },
    (_, n) => ({ key: `${n}`, etag: "", size, modifiedMs: 0 }),
  );

Deno.test("fetchedAhead() keeps the order, and drops a fetch that fails", async () => {
  const ends: (() => void)[] = [];
  const fetched = await Array.fromAsync(
    fetchedAhead(objectsOf(5, 1), async ({ key }) => {
      await new Promise<void>((end) => {
        if (ends.unshift(end) === 4) ends.forEach((each) => each());
      });
      if (key === "2") throw new Error("refused");
      return Uint8Array.of(Number(key));
    }, signal),
  );
  assertEquals(
    fetched.map(({ object, start }) => `${object.key}:${start ?? ""}`),
    ["0:", "1:1", "2:", "3:3", "4:4"],
  );
});

Deno.test("fetchedAhead() stays within its bounds, and aborts the rest at its end", async () => {
  for (
    const [size, ahead] of [
      [1, objectsAheadMax],
      [1e9, objectsAheadBytesMax / objectRangeBytes],
    ] as const
  ) {
    const signals: AbortSignal[] = [];
    const objects = fetchedAhead(objectsOf(50, size), (_, signal) => {
      signals.push(signal);
      return Promise.resolve(new Uint8Array(0));
    }, signal);
    for await (const { object: { key } } of objects) {
      assertEquals(signals.length, Number(key) + ahead);
      if (key === "20") break;
    }
    assertEquals(signals.at(-1)!.aborted, true);
  }
});
