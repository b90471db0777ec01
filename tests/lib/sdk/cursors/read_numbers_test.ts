import { assert, assertEquals } from "@std/assert";
import { CursorRead } from "../../../../lib/sdk/cursors/cursor_read.ts";

/** Starts a read after a checkpoint that has reserved these numbers. */
function start(
  isAlone: boolean,
  reserved?: bigint,
  earlier?: CursorRead,
  epoch = 0,
) {
  const saved = reserved ? { cursor: "a", reserved, epoch: 0 } : undefined;
  return CursorRead.start({
    source: {},
    sourceId: "orders",
    partition: 0,
    position: 1n,
    report: () => {},
    isAlone,
    earlier,
    store: {
      load: () => Promise.resolve(saved),
      epoch: () => Promise.resolve(epoch),
      save: () => Promise.resolve(),
    },
  });
}

Deno.test("CursorRead keeps small numbers only if no restore can have hidden a read", async () => {
  const reserved = 1_000_000_001n;
  const second = await start(true, reserved, await start(true));
  assertEquals(second.ledger.next, reserved);
  const laterRun = await start(true, reserved);
  const itsRetry = await start(true, reserved, laterRun);
  const atRouter = await start(false, reserved, await start(false));
  for (const { ledger } of [laterRun, itsRetry, atRouter]) {
    assert(ledger.next > 2n ** 50n);
  }
});

Deno.test("CursorRead uses no number again after a deleted cursor and a reset", async () => {
  assertEquals((await start(false)).ledger.next, 1n);
  for (const isAlone of [true, false]) {
    const { ledger } = await start(isAlone, undefined, undefined, 7);
    assert(ledger.next > 2n ** 50n);
  }
});
