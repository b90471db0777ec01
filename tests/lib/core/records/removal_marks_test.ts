import { assertEquals } from "@std/assert";
import { removalOfType } from "../../../../lib/core/records/removal_marks.ts";

Deno.test("only the last part of a type names a removal", () => {
  assertEquals(
    ["a.b.delete", "a.b.truncate", "a.delete.insert", "undelete", ""].map(
      removalOfType,
    ),
    ["delete", "truncate", undefined, undefined, undefined],
  );
});
