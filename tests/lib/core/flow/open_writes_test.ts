import { assertEquals } from "@std/assert";
import {
  OpenWrites,
  openWritesMs,
} from "../../../../lib/core/flow/open_writes.ts";
import { VirtualTime } from "../../../fixtures/time/virtual_time.ts";

Deno.test("OpenWrites notes a busy stage once, and keeps at its end only those with open calls", () => {
  const time = new VirtualTime(), notes: string[] = [];
  const writes = new OpenWrites((names) => notes.push(names.join()), time);
  const begin = (name: string) => writes.began(name, () => name !== "keyless");
  for (let call = 0; call < 10; call++) {
    begin("keyless");
    begin("busy")!();
    time.pass(openWritesMs / 2);
  }
  const end = begin("hangs")!;
  time.pass(2 * openWritesMs);
  begin("last")!();
  writes.close();
  assertEquals(notes, ["busy", "busy,hangs", "hangs", "hangs,last", "hangs"]);
  end();
  assertEquals(notes.at(-1), "");
});
