import { assertEquals } from "@std/assert";
import { nextTurn } from "../../../../lib/base/pause.ts";
import {
  cursorLagRecordsMax,
  CursorRead,
} from "../../../../lib/sdk/cursors/cursor_read.ts";

Deno.test("CursorRead repeats the note of its wait after the ack of a record, but not after that of the note", async () => {
  const read = await CursorRead.start({
    source: {},
    sourceId: "orders",
    partition: 0,
    position: 1n,
    report: () => {},
    store: {
      load: () => Promise.resolve(undefined),
      epoch: () => Promise.resolve(0),
      save: () => Promise.resolve(),
      advance: () => Promise.resolve(true),
    },
  });
  const count = cursorLagRecordsMax + 1;
  const source = { read: () => ReadableStream.from(["records"]) };
  const { signal } = new AbortController();
  const items = read.items(source, () => count, signal, (acks) => acks);
  await items.next();
  const first = read.ledger.add(count, String);
  const notes = Array.fromAsync(items);
  for (const borders of [[], [1, 3], [], [0, 1]]) {
    await nextTurn();
    read.settle(first, borders);
  }
  assertEquals(await notes, [count, count - 2]);
  await read.close();
});
