import { assertEquals } from "@std/assert";
import { repaired } from "../../../../fixtures/flow/repaired.ts";

Deno.test("a key can be in the payload, and a payload that is no JSON has none", async () => {
  const payloads = ['{"id":1}', '{"id":2}', "{", "{", "{}", "{}", '{"id":1.0}'];
  const { sink } = await repaired(payloads.map((it) => ["k", it]), {
    parts: ["json.id"],
  });
  assertEquals(sink, [7]);
});
