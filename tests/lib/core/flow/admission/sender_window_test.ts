import { assertEquals } from "@std/assert";
import { SenderWindow } from "../../../../../lib/core/flow/admission/sender_window.ts";

Deno.test("SenderWindow is full without room for a batch like the latest", () => {
  const window = new SenderWindow(100);
  window.sent(30);
  assertEquals([window.isFull(70), window.isFull(71)], [false, true]);
});

Deno.test("SenderWindow keeps a stated wait until an ack or new records", () => {
  const window = new SenderWindow();
  window.awaits(5);
  window.awaits(undefined);
  assertEquals([window.isFull(5), window.isFull(4)], [true, false]);
  window.sent(1);
  assertEquals(window.isFull(6), false);
});
