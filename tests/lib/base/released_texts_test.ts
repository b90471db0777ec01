import { assertEquals } from "@std/assert";
import { isUnrouted } from "../../../lib/base/released_texts.ts";

Deno.test("the reasons in stored dead letters are known", () => {
  const reasons = [
    "no edge or rule of the stage matches the record",
    "no edge takes the record, because the condition a > 1 failed",
    "the lookup found nothing for the record",
  ];
  assertEquals(reasons.map(isUnrouted), [true, true, false]);
});
