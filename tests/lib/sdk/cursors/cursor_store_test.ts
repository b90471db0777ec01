import { assert, assertEquals } from "@std/assert";
import {
  checkpointOf,
  cursorIn,
  cursorKey,
  numberAfter,
} from "../../../../lib/sdk/cursors/cursor_store.ts";

Deno.test("a stored cursor keeps its format", () => {
  const saved = { cursor: "page 7", reserved: 1_000_000_001n, epoch: 4 };
  const stored = {
    serviceId: "orders/shop/2/",
    checkpointId: "conveyor/cursor",
    data: new TextEncoder().encode(
      '{"cursor":"page 7","reserved":"1000000001","epoch":4}',
    ),
  };
  assertEquals(checkpointOf("orders/shop", 2, saved), stored);
  assertEquals(cursorIn(stored), saved);
  assertEquals(cursorKey("orders/shop", 0), "orders/shop");
});

Deno.test("cursorKey() of a partition is not that of a stage with its number as id", () => {
  assert(cursorKey("orders/shop", 2) !== cursorKey("orders/shop/2", 0));
});

Deno.test("a later read from the same checkpoint gets other numbers, and none that is reserved", () => {
  const nowMs = 1_800_000_000_000, nowUs = 1_800_000_000_000_000n;
  assertEquals(numberAfter(1_000_000_001n, nowMs), nowUs);
  assertEquals(numberAfter(2n * nowUs, nowMs), 2n * nowUs);
  assertEquals(numberAfter(2n * nowUs, nowMs + 5_000), 2n * nowUs + 5_000_000n);
});
