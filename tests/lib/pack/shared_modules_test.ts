import { assertEquals } from "@std/assert";
import { sharedModules } from "../../../lib/pack/shared_modules.ts";

Deno.test("the two packages share the modules that know a record's changes, its digits and the log", () => {
  const shared = sharedModules();
  const needed = [
    "lib/base/log.ts",
    "lib/core/records/json/rounded_number.ts",
    "lib/core/records/plain_views.ts",
  ];
  assertEquals(needed.filter((path) => !shared.includes(path)), []);
});
