import { assertEquals } from "@std/assert";
import { CursorRead } from "../../../../lib/sdk/cursors/cursor_read.ts";

Deno.test("CursorRead sends nothing if a reset to the same cursor comes while it starts", async () => {
  let epoch = 0;
  const read = await CursorRead.start({
    source: {},
    sourceId: "orders",
    partition: 0,
    position: 1n,
    report: () => {},
    store: {
      load: () => Promise.resolve({ cursor: "900", reserved: 1n, epoch }),
      epoch: () => Promise.resolve(++epoch),
      save: () => Promise.resolve(),
    },
  });
  const source = { read: () => ReadableStream.from(["the oldest record"]) };
  const { signal } = new AbortController();
  assertEquals(await Array.fromAsync(read.items(source, () => 1, signal)), []);
});
