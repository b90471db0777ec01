import { assertEquals } from "@std/assert";
import { sourceNames } from "../../../../lib/pipelines/plan/shared_sources.ts";

Deno.test("sourceNames() names a selection in any order of its labels, and then its registered sources", () => {
  const choice = { service: "orders", groupId: "", labels: {} };
  assertEquals(sourceNames(choice, () => ["o-1"]), ["orders", "o-1"]);
  const narrow = { ...choice, groupId: "g", labels: { b: "2", a: "1" } };
  assertEquals(sourceNames(narrow, () => []), ["orders group=g a=1 b=2"]);
});
