import { assertEquals } from "@std/assert";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";
import { JsonDocument } from "../../../../../lib/core/records/json/json_document.ts";

Deno.test("JsonDocument notices each change in place", () => {
  type Change = (json: { a: unknown[]; b?: unknown; c?: unknown }) => unknown;
  const isChangedBy = (change: Change): boolean => {
    const source = new ByteWriter().text('{ "a": [1.0, []], "b": {} }');
    const document = new JsonDocument(source, 0, source.length);
    change(document.value as never);
    return document.isChanged;
  };
  const changes: Change[] = [
    (j) => j.a.pop(),
    (j) => j.a.push(undefined),
    (j) => j.a[0] = "1",
    (j) => delete j.b,
    (j) => j.b = [],
    (j) => j.b = new Map(),
    (j) => j.c = null,
  ];
  for (const change of changes) {
    assertEquals(isChangedBy(change), true, String(change));
  }
  assertEquals(isChangedBy((j) => (j.a = [...j.a], j.c = undefined)), false);
});
