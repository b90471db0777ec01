import { assertEquals } from "@std/assert";
import {
  CopyWatch,
  markOf,
  unwatched,
} from "../../../../lib/core/records/copy_watch.ts";

Deno.test("CopyWatch tells early copies from late ones, and changes no byte", () => {
  const payload = Uint8Array.of(0, 1, 2).subarray(1);
  const watch = new CopyWatch(payload, true);
  const early = structuredClone(payload);
  assertEquals(unwatched(() => watch.countRead()), false);
  assertEquals(watch.countRead(), true);
  const late = structuredClone(watch.mark(true));
  assertEquals([early, late, late.slice()].map((each) => watch.ageOf(each)), [
    "early",
    "late",
    undefined,
  ]);
  assertEquals([late, markOf(late.subarray(0, 1))], [payload, 0]);
  const frozen = new CopyWatch(payload, false);
  assertEquals(frozen.ageOf(early), undefined);
});
