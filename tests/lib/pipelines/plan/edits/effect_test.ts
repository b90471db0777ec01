import { assertEquals, assertMatch } from "@std/assert";
import {
  lineOf,
  lossText,
} from "../../../../../lib/pipelines/plan/edits/effect.ts";

Deno.test("only a server that has nothing unread rules a loss out", () => {
  const skip = { place: 'topic "a"' }, unit = "rows";
  assertEquals(lossText(skip, { amount: 0, unit }), undefined);
  assertMatch(lossText(skip, undefined)!, /never read.*unknown/);
  assertMatch(
    lossText(skip, { amount: 9, unit, isPartial: true })!,
    /at least 9/,
  );
  assertEquals(lineOf({ advice: "Do this" }, undefined), undefined);
});
