import { assertEquals } from "@std/assert";
import { listed } from "../../../../../lib/connectors/shared/mirror/name_list.ts";

Deno.test("listed() counts the names beyond its limit", () => {
  assertEquals(listed(["a", "b"]), "a, b");
  assertEquals(listed(Array(23).fill("a")).slice(-15), "a, a and 3 more");
});
