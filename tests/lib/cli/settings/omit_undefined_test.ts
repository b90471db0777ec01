import { assertEquals } from "@std/assert";
import { omitUndefined } from "../../../../lib/cli/settings/omit_undefined.ts";

Deno.test("omitUndefined() removes undefined fields, and nothing else", () => {
  assertEquals(
    Object.entries(
      omitUndefined({ a: undefined, b: 0, c: "", d: false, e: null }),
    ),
    [["b", 0], ["c", ""], ["d", false], ["e", null]],
  );
});
