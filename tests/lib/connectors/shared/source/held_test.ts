import { assert, assertEquals } from "@std/assert";
import { systemClock } from "../../../../../lib/base/clock.ts";
import {
  heldLookMs,
  type Hold,
  whileHeld,
} from "../../../../../lib/connectors/shared/source/held.ts";

Deno.test("whileHeld counts the time since the last ack, and ends its events", async () => {
  let ends = 0;
  async function* events(): AsyncGenerator<number> {
    try {
      yield 1;
    } finally {
      ends++;
    }
  }
  const firstLook = async (settledAtMs: () => number): Promise<Hold> => {
    const { promise, resolve } = Promise.withResolvers<Hold>();
    const start = { signal: new AbortController().signal, settledAtMs };
    for await (const _ of whileHeld(events(), start, resolve)) {
      return await promise;
    }
    throw new Error("no event");
  };
  const [slow, still] = await Promise.all([
    firstLook(() => systemClock.monotonicMs()),
    firstLook(() => 0),
  ]);
  assert(slow.stillMs <= 0 && still.stillMs >= heldLookMs / 2);
  assertEquals([slow.isBlocked, ends], [false, 2]);
});
