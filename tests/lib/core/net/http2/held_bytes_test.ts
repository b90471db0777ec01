import { assertEquals } from "@std/assert";
import { HeldBytes } from "../../../../../lib/core/net/http2/held_bytes.ts";

Deno.test("HeldBytes sheds paused calls first, then the call that grows, and never a small or a lone one", () => {
  const held = new HeldBytes(150_000), shed: string[] = [];
  const note = (name: string, bytes: number, isPaused = false) => {
    const call = { isPaused, shed: () => shed.push(name) };
    held.note(call, bytes);
    return call;
  };
  held.forget(note("lone", 1_000_000));
  note("paused", 100_000, true);
  const first = note("first", 100_000);
  note("second", 100_000);
  assertEquals(shed, ["paused"]);
  note("small", 1_000);
  note("third", 100_000);
  held.note(first, 0);
  note("fourth", 100_000);
  assertEquals(shed, ["paused", "third"]);
});
