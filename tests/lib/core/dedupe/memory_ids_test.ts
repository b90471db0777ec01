import { assertEquals } from "@std/assert";
import { memoryIdsOf } from "../../../../lib/core/dedupe/memory_ids.ts";

Deno.test("the memories of a stage keep their ids, because these name its files", () => {
  assertEquals(memoryIdsOf("new"), ["new", "new/since-reset"]);
});
