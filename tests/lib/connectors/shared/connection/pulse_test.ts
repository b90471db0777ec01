import { assertEquals } from "@std/assert";
import { Pulse } from "../../../../../lib/connectors/shared/connection/pulse.ts";

Deno.test("Pulse starts the time again at a note, passes it on, and ends at silence", async () => {
  const { promise, resolve } = Promise.withResolvers<string>();
  let passed = 0;
  const pulse = new Pulse();
  // Each look causes the next note, so the machine's load cannot cause a silence.
  const outer = new Pulse(() => ++passed < 5 ? pulse.note() : resolve("done"));
  const waiting = pulse.inTime(5, promise, outer);
  pulse.note();
  assertEquals([await waiting, passed], ["done", 5]);
  assertEquals(await pulse.inTime(5, new Promise(() => {}), outer), undefined);
  assertEquals(passed, 5);
});
