import { assert, assertEquals } from "@std/assert";
import { OpenCalls } from "../../../../../lib/core/net/rpc/open_calls.ts";

Deno.test("OpenCalls.stop() notifies each open call once", () => {
  const open = new OpenCalls();
  const stopped: string[] = [];
  const numbers = ["a", "b", "c"].map((name) =>
    open.add(() => void stopped.push(name))
  );
  open.remove(numbers[1]!);
  assert(!open.stopped);
  open.stop();
  open.stop();
  assertEquals(stopped, ["a", "c"]);
  assert(open.stopped);
});
