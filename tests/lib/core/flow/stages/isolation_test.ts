import { assertEquals } from "@std/assert";
import { LaneBatch } from "../../../../../lib/core/flow/calls/lane_batch.ts";
import { Isolation } from "../../../../../lib/core/flow/stages/isolation.ts";

Deno.test("Suspects call one after the other, once the open calls have ended", () => {
  const isolation = new Isolation();
  const batches = [new LaneBatch(), new LaneBatch(), new LaneBatch()] as const;
  const admitted = () => batches.map((batch) => isolation.admits(batch));
  isolation.add(batches[0]);
  isolation.add(batches[1]);
  isolation.calls = 1;
  assertEquals(admitted(), [false, false, false]);
  isolation.calls = 0;
  assertEquals(admitted(), [true, false, false]);
  isolation.release(batches[0]);
  assertEquals(isolation.admits(batches[1]), true);
  assertEquals(admitted(), [false, true, false]);
  isolation.delete(batches[0]);
  isolation.delete(batches[1]);
  assertEquals(admitted(), [true, true, true]);
});
