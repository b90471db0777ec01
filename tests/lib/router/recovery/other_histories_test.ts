import { assertEquals, assertMatch } from "@std/assert";
import {
  OtherHistories,
  otherHistoryLastsMs,
} from "../../../../lib/router/recovery/other_histories.ts";

Deno.test("the alert of another history lasts while refusals come, and then ends", () => {
  let atMs = 0;
  const now = () => atMs;
  const histories = new OtherHistories({ nowMs: now, monotonicMs: now });
  histories.note("a");
  histories.note("b");
  atMs = otherHistoryLastsMs;
  assertMatch(histories.alert!, /history: a; b\. Keep/);
  histories.note("b");
  atMs++;
  assertMatch(histories.alert!, /history: b\. Keep/);
  atMs += otherHistoryLastsMs;
  assertEquals(histories.alert, undefined);
});
