import { assertEquals } from "@std/assert";
import { spansOf } from "../../../../lib/pipelines/files/source_map.ts";

Deno.test("spansOf() joins the segments of one line, and hides sources without a name", () => {
  assertEquals(spansOf("AAAA,EAAE,gBCgBA;;ADfA,C", ["a.ts", undefined]), [
    [1, 1, "line 1 of a.ts"],
    [1, 19],
    [3, 1, "line 2 of a.ts"],
    [3, 2],
  ]);
});
