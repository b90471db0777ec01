import { assertEquals, assertThrows } from "@std/assert";
import { matching } from "../../../lib/pack/package_files.ts";

Deno.test("matching() returns the paths of a pattern, and throws if there are none", () => {
  const paths = ["a/one.ts", "b/two.ts"];
  assertEquals(matching(paths, /^a/), ["a/one.ts"]);
  assertThrows(() => matching(paths, /^c/), Error, "a module for /^c/");
});
