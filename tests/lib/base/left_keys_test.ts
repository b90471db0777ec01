import { assertEquals } from "@std/assert";
import {
  leftKeyMs,
  LeftKeys,
  leftKeysMax,
} from "../../../lib/base/left_keys.ts";

Deno.test("LeftKeys keeps the latest keys for their time, and forgets the others", () => {
  let nowMs = 0;
  const keys = new LeftKeys<number>({ monotonicMs: () => nowMs });
  for (let key = 0; key <= 2 * leftKeysMax; key++) keys.add(key);
  nowMs = leftKeyMs - 1;
  assertEquals(keys.prune(), true);
  assertEquals([keys.has(0), keys.has(leftKeysMax)], [false, true]);
  nowMs = 2 * leftKeyMs;
  assertEquals(keys.prune(), false);
});
