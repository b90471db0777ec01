import { assertEquals } from "@std/assert";
import {
  foundingId,
  isRecovered,
  recoveredId,
  replaces,
} from "../../../../../lib/core/cluster/consensus/lineage.ts";

Deno.test("a recovered cluster replaces its ancestors, and no other cluster", () => {
  const child = recoveredId("ab", "1"), grandchild = recoveredId(child, "2");
  const ids = ["a", "ab", child, recoveredId("ab", "12"), grandchild];
  assertEquals(
    ids.map((id) => ids.filter((other) => replaces(id, other))),
    [[], [], ["ab"], ["ab"], ["ab", child]],
  );
  assertEquals(ids.map(foundingId), ["a", "ab", "ab", "ab", "ab"]);
  assertEquals(ids.map(isRecovered), [false, false, true, true, true]);
});
