import { assert, assertEquals } from "@std/assert";
import {
  textOf,
  valueOf,
  versionOf,
  versionText,
} from "../../../../../../lib/connector/builtin/sqlite/mirror/layout.ts";

Deno.test("valueOf() gives no value that reads back as another text", () => {
  const texts = ["007", "-0", "7", "9223372036854775808", "\\x0", "\\x0f", ""];
  for (const affinity of ["integer", "text", "blob"] as const) {
    for (const text of texts) {
      const value = valueOf(affinity, text);
      if (value !== undefined) assertEquals(textOf(value), text);
    }
  }
  assertEquals(valueOf("integer", "7"), 7n);
  assertEquals(valueOf("real", "007"), undefined);
});

Deno.test("versionText() sorts as the numbers do", () => {
  assert(versionText(15n) < versionText(2n ** 97n));
  assertEquals([versionText(2n ** 97n), ""].map(versionOf), [2n ** 97n, 0n]);
});
