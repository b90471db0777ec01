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

function timedKeys() {
  let nowMs = 0;
  const keys = new LeftKeys<string, number>({ monotonicMs: () => nowMs });
  /** Which of the keys "a", "b" and "c" are known after so many periods. */
  const knownAt = (periods: number) => {
    nowMs = periods * leftKeyMs;
    return keys.prune() ? [..."abc"].filter((it) => keys.has(it)).join("") : "";
  };
  return { keys, knownAt };
}

Deno.test("LeftKeys keeps each key for one to two periods, however often it is asked", () => {
  const { keys, knownAt } = timedKeys();
  knownAt(7.5);
  keys.add("a");
  assertEquals(knownAt(8.5), "a");
  keys.add("b");
  assertEquals([9, 9.4, 9.5, 10.4, 10.5].map(knownAt), [
    "ab",
    "ab",
    "b",
    "b",
    "",
  ]);
});

Deno.test("LeftKeys gives the value of a new or an old key until it is deleted", () => {
  const { keys, knownAt } = timedKeys();
  keys.add("a", 1);
  knownAt(1);
  keys.add("b", 2);
  keys.add("c", 3);
  assertEquals([keys.get("a"), keys.get("b")], [1, 2]);
  keys.delete("a");
  keys.delete("b");
  assertEquals(knownAt(1), "c");
});
