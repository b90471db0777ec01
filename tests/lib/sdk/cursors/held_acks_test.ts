import { assertEquals } from "@std/assert";
import { CursorRead } from "../../../../lib/sdk/cursors/cursor_read.ts";

Deno.test("CursorRead saves held acks without a pause if they arrive during a save", async () => {
  const saves: unknown[] = [];
  const read = await CursorRead.start({
    source: {},
    sourceId: "orders",
    partition: 0,
    position: 1n,
    report: (error) => saves.push(error),
    store: {
      load: () => Promise.resolve(undefined),
      epoch: () => Promise.resolve(0),
      save: () => Promise.resolve(),
      advance: (_, { cursor }) => Promise.resolve(saves.push(cursor) > 0),
    },
  });
  const source = { read: () => ReadableStream.from([3]) };
  const { signal } = new AbortController();
  for await (const count of read.items(source, (count) => count, signal)) {
    const first = read.ledger.add(count, (i) => `after ${i}`);
    read.settle(first, [0, 1]);
    read.skipPause();
    read.settle(first, [1, 2]);
    // No timer can end meanwhile.
    for (let turn = 0; turn < 100; turn++) await Promise.resolve();
    read.settle(first, [2, 3]);
    assertEquals(saves, ["after 0", "after 1"]);
  }
  await read.close();
  assertEquals(saves.at(-1), "after 2");
});
