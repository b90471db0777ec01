import { assertEquals } from "@std/assert";
import { targetTypes } from "../../../../../lib/cli/commands/copy/target_types.ts";

Deno.test("targetTypes() names the columns whose rows show one type", () => {
  const payloads = [
    '{"n":12,"day":"2026-01-31","code":"12","zip":"12","money":"$1","no":null}',
    '{"n":1234.55,"day":"","code":"A7","zip":"NA"}',
    "a line of text",
  ].map((text) => new TextEncoder().encode(text));
  const fields = [["money", { kind: "other", name: "money" }]] as const;
  assertEquals(targetTypes(payloads, { kind: "object", fields }), {
    n: "decimal(38,2)",
    day: "date",
    code: "text",
  });
});
