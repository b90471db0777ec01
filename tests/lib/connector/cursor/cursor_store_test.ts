import { assert, assertEquals } from "@std/assert";
import {
  checkpointOf,
  cursorIn,
  cursorKey,
} from "../../../../lib/connector/cursor/cursor_store.ts";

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
