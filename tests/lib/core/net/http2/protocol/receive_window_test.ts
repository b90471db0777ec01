import { assertEquals } from "@std/assert";
import { ReceiveWindow } from "../../../../../../lib/core/net/http2/protocol/receive_window.ts";

Deno.test("ReceiveWindow returns credit for read bytes once they are half of the window", () => {
  const window = new ReceiveWindow(100);
  assertEquals([window.take(49), window.free(0)], [true, 0]);
  assertEquals([window.take(11), window.free(5)], [true, 55]);
  assertEquals(window.left, 95);
});

Deno.test("ReceiveWindow returns no credit for bytes that wait for their reader", () => {
  const window = new ReceiveWindow(100);
  assertEquals([window.take(100), window.free(100)], [true, 0]);
  assertEquals(window.take(1), false);
});
