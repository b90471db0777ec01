import { assert } from "@std/assert";
import { runMutatedCalls } from "./mutated_calls.ts";

// deno task fuzz calls makes 100,000 calls, and also checks the memory.
Deno.test("a router answers mutated calls of every method with a status, and keeps serving", async () => {
  const seed = Math.floor(performance.now() * 1_000) % 2 ** 31;
  const { statuses } = await runMutatedCalls({ calls: 3_000, seed });
  assert(statuses.get("OK")! > 100 && statuses.get("InvalidArgument")! > 500);
});
