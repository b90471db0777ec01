import { assertEquals } from "@std/assert";
import { isTooDeep } from "../../../../../lib/connectors/shared/formats/json_depth.ts";
import { jsonDepthMax } from "../../../../../lib/connectors/shared/formats/limits.ts";

Deno.test("isTooDeep() counts the open brackets of both kinds, and none in a text", () => {
  const many = jsonDepthMax + 1;
  const texts = [
    '{"\\\\":['.repeat(Math.ceil(many / 2)),
    `[${"{},[],".repeat(many)}0]`,
    `"\\"${"[{".repeat(many)}"`,
  ];
  const found = texts.map((text) => {
    const { buffer, length } = new TextEncoder().encode(text);
    return isTooDeep(new DataView(buffer), 0, length);
  });
  assertEquals(found, [true, false, false]);
});
