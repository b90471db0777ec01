import { assertEquals } from "@std/assert";
import { changedNames } from "../../../../../lib/connectors/shared/cutover/names.ts";

Deno.test("changedNames() finds changed, new and removed names", () => {
  assertEquals(
    changedNames({ a: "1", b: "1", c: "1" }, { a: "1", b: "2", d: "1" }),
    ["b", "c", "d"],
  );
});
