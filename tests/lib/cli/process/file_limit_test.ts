import { assertEquals } from "@std/assert";
import { raisedLimit } from "../../../../lib/cli/process/file_limit.ts";

Deno.test("raisedLimit() stays below the kernel's bound, and never lowers the limit", () => {
  assertEquals(raisedLimit(256, 2 ** 63, (limit) => limit <= 10_240), 8_192);
  assertEquals(raisedLimit(256, 5_000, () => true), 5_000);
  assertEquals(raisedLimit(256, 5_000, () => false), 256);
  assertEquals(raisedLimit(2 ** 30, 2 ** 30, () => true), 2 ** 30);
});
