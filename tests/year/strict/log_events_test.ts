import { assertEquals } from "@std/assert";
import { eventIn } from "./log_events.ts";

Deno.test("the strict run reads lost leases and moves from the routers' log", () => {
  const read = (text: string) => eventIn(text, 50, 10);
  assertEquals(
    read("WARN Lease ended: this router writes no pulled records leaseMs=20"),
    { kind: "lost lease", line: undefined, atMs: 50, leaseMs: 20 },
  );
  assertEquals(
    read("INFO Records withdrawn: this router source=line11-0/in-0 records=6"),
    { kind: "move", line: "line11", atMs: 50, leaseMs: 10 },
  );
  assertEquals(read("WARN Lost peer node=3"), undefined);
});
