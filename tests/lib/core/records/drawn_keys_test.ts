import { assertEquals } from "@std/assert";
import {
  batchIdOf,
  hasDrawnKeys,
} from "../../../../lib/core/records/drawn_keys.ts";

Deno.test("only the id of a batch with drawn keys has the mark", () => {
  const ids = [batchIdOf(7, true), batchIdOf(7, false), "", "drawn-7"];
  assertEquals(ids.map(hasDrawnKeys), [true, false, false, false]);
  assertEquals(ids.slice(0, 2), ["7~drawn", "7"]);
});
