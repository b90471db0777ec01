import { assertEquals } from "@std/assert";
import { eventIn } from "./log_events.ts";

Deno.test("the strict run reads lost leases, moves and lost connections from the routers' log", () => {
  const time = { atMs: 50, realMs: 70 };
  const read = (text: string) => eventIn(text, time, 10);
  assertEquals(
    read("WARN Lease ended: this router writes no pulled records leaseMs=20"),
    { kind: "lost lease", line: undefined, ...time, leaseMs: 20 },
  );
  assertEquals(
    read("INFO Records withdrawn: this router source=line11-0/in-0 records=6"),
    { kind: "move", line: "line11", ...time, leaseMs: 10 },
  );
  const waiting = "WARN Stage waiting stage=a-0 reason=UNAVAILABLE:";
  assertEquals(
    read(`${waiting} the connection was lost`)?.kind,
    "lost connection",
  );
  assertEquals(read(`${waiting} the sink is down`), undefined);
  assertEquals(
    read("WARN Lost peer reason=the connection was lost"),
    undefined,
  );
});
