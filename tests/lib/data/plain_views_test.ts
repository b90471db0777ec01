import { assertEquals, assertThrows } from "@std/assert";
import { deepStrictEqual } from "node:assert";
import { withViews } from "../../../lib/data/plain_views.ts";
import type { Record } from "../../../proto/messages/common.ts";

function recordOf(payload: Uint8Array): Record {
  return { recordType: "", key: new Uint8Array(), payload, metadata: {} };
}

Deno.test("withViews() adds views that a comparison, a spread and JSON do not see", () => {
  const plain = recordOf(new TextEncoder().encode('{"a":1}'));
  const viewed = withViews(plain);
  assertEquals([viewed.json, viewed.text], [{ a: 1 }, '{"a":1}']);
  deepStrictEqual(viewed, plain);
  deepStrictEqual({ ...viewed }, plain);
  assertEquals(JSON.stringify(viewed), JSON.stringify(plain));
  assertEquals("json" in plain, false);
});

Deno.test("withViews() decodes a payload only when a view is read", () => {
  const viewed = withViews(recordOf(Uint8Array.of(255)));
  assertEquals<Record>(viewed, recordOf(Uint8Array.of(255)));
  assertThrows(() => viewed.text, TypeError, "not UTF-8");
});
