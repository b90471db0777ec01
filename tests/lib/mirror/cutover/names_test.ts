import { assertEquals } from "@std/assert";
import { changedNames, listed } from "../../../../lib/mirror/cutover/names.ts";

Deno.test("listed() counts the names beyond its limit", () => {
  assertEquals(listed(["a", "b"]), "a, b");
  assertEquals(listed(Array(23).fill("a")).slice(-15), "a, a and 3 more");
});

Deno.test("changedNames() finds changed, new and removed names", () => {
  assertEquals(
    changedNames({ a: "1", b: "1", c: "1" }, { a: "1", b: "2", d: "1" }),
    ["b", "c", "d"],
  );
});
