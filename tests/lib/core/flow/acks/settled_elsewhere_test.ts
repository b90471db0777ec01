import { assertEquals } from "@std/assert";
import { SettledElsewhere } from "../../../../../lib/core/flow/acks/settled_elsewhere.ts";

Deno.test("a record is settled elsewhere up to the offset, unless a source waits for its ack", () => {
  const window = { inFlight: () => [1].values() };
  const batch = { ids: { sequence: BigInt } };
  const elsewhere = new SettledElsewhere({
    slotsEnd: 5,
    windowOf: () => window,
    originOf: (place) => ({ batch, place }),
    isAwaited: (slot) => slot === 2,
  });
  assertEquals([...elsewhere.slots()], []);
  elsewhere.committed(window, 3n);
  assertEquals([...elsewhere.slots()], [1, 3]);
});
