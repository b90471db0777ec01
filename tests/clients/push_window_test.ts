import { assertEquals } from "@std/assert";
import { AckWaits } from "../../clients/ack_waits.ts";
import { PushWindow, pushWindowBytes } from "../../clients/push_window.ts";

Deno.test("PushWindow waits at its records, and at its bytes", async () => {
  const cases = [
    [500, 1, 40],
    [1, pushWindowBytes / 32, 32],
    [1, pushWindowBytes, 20],
  ] as const;
  for (const [records, bytes, expected] of cases) {
    const waits = new AckWaits(), window = new PushWindow(waits);
    const { promise, resolve } = Promise.withResolvers<void>();
    let pushes = 0, room;
    for (; !waits.isWaiting; pushes++) {
      room = window.add(promise, records, bytes);
    }
    resolve();
    await room;
    assertEquals([pushes, waits.isWaiting], [expected, false]);
  }
});

Deno.test("PushWindow reports a wait at the end of a backlog, but not of a short input", async () => {
  for (const [records, isBacklog] of [[100, false], [20_000, true]] as const) {
    const waits = new AckWaits(), window = new PushWindow(waits);
    await window.add(Promise.resolve(), records, 1);
    await window.add(new Promise(() => {}), 1, 1);
    void window.end();
    assertEquals(waits.isWaiting, isBacklog);
  }
});
