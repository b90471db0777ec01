import { assertEquals } from "@std/assert";
import { CopyWatch, markOf, unwatched } from "../../../lib/data/copy_watch.ts";

Deno.test("CopyWatch tells early copies from late ones, and changes no byte", () => {
  const payload = Uint8Array.of(0, 1, 2).subarray(1), record = { payload };
  let isChanged = false;
  const watched = { isSent: true, isChanged: () => isChanged, marked() {} };
  const watch = new CopyWatch(record, payload, watched);
  const early = structuredClone(record).payload;
  isChanged = true;
  assertEquals(markOf(unwatched(() => record.payload)), 0);
  const late = structuredClone(record).payload;
  assertEquals([early, late, late.slice()].map((each) => watch.ageOf(each)), [
    "early",
    "late",
    undefined,
  ]);
  assertEquals([late, markOf(late.subarray(0, 1))], [payload, 0]);
  const frozen = new CopyWatch(Object.freeze({ payload }), payload, watched);
  assertEquals(frozen.ageOf(early), undefined);
});
