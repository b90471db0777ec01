import { assertEquals, assertThrows } from "@std/assert";
import { deepStrictEqual } from "node:assert";
import {
  asStageInput,
  withoutViews,
  withViews,
} from "../../../../lib/core/records/plain_views.ts";
import { unknownFields } from "../../../../proto/codec.ts";
import type { Record } from "../../../../proto/messages/common.ts";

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

Deno.test("withViews() keeps the order of fields and unknown fields, also after a use of json", () => {
  const plain = {
    ...recordOf(new TextEncoder().encode("1")),
    [unknownFields]: Uint8Array.of(0xf8, 1, 1),
  };
  assertEquals(withViews(plain).json, 1);
  const copy = { ...withViews(plain) };
  deepStrictEqual(copy, plain);
  assertEquals(Object.keys(copy), Object.keys(plain));
});

Deno.test("withoutViews() gives payloads of each size that later outputs do not change", () => {
  const input = asStageInput(recordOf(new Uint8Array()));
  const texts = Array.from({ length: 100 }, (_, n) => `${n}`.repeat(n * n));
  const outputs = texts.map((json) => withoutViews({ json }, input));
  assertEquals(outputs.map((each) => withViews(each as Record).json), texts);
});
