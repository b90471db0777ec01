import { assertEquals } from "@std/assert";
import {
  batchIdOf,
  hasDrawnKeys,
  hasOldNumbers,
  seriesOf,
} from "../../../../lib/core/records/batch_marks.ts";

Deno.test("the id of a batch has only the marks that it was given", () => {
  const ids = [
    batchIdOf(7, { isDrawn: true, series: 0 }),
    batchIdOf(7, { hasOldNumbers: true, series: 12 }),
    batchIdOf(7, {}),
    "drawn-7~series",
  ];
  assertEquals(ids.slice(0, 3), ["7~series0~drawn", "7~series12~again", "7"]);
  assertEquals(ids.map(hasDrawnKeys), [true, false, false, false]);
  assertEquals(ids.map(hasOldNumbers), [false, true, false, false]);
  assertEquals(ids.map(seriesOf), [0, 12, undefined, undefined]);
});
