import { existsSync } from "node:fs";
import { assertEquals } from "@std/assert";
import { builtins } from "../../lib/connector/builtin/connectors.ts";

Deno.test("every connector has a subject in tests/contract/connectors", () => {
  const files = builtins.map(({ name }) =>
    `${import.meta.dirname}/connectors/${name}_test.ts`
  );
  assertEquals(files.filter((file) => !existsSync(file)), []);
});
