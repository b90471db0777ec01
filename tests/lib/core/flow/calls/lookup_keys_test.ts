import { assertEquals, assertThrows } from "@std/assert";
import { keyPartsOf } from "../../../../../lib/core/flow/calls/lookup_keys.ts";
import { viewOf } from "../../../../fixtures/flow/record_buffers.ts";

function partsOf(text: string, fields: string[], metadata = {}) {
  const view = viewOf([{ payload: new TextEncoder().encode(text), metadata }]);
  return Object.fromEntries(keyPartsOf(view, 0, fields));
}

Deno.test("keyPartsOf() gives each value as text, and leaves out bare names and missing values", () => {
  const fields = ["json.a", "json.b.0", "json.c", "json.d", "metadata.m", "m"];
  assertEquals(partsOf('{"a":"é","b":[7.0],"c":null}', fields, { m: "x" }), {
    "json.a": "é",
    "json.b.0": "7",
    "metadata.m": "x",
  });
});

Deno.test("keyPartsOf() refuses a payload that is no JSON only if it must read it", () => {
  assertThrows(() => partsOf("{", ["json.a"]), Error, "must be JSON");
  assertEquals(partsOf("{", ["json.a"], { "json.a": "x" }), {});
  assertEquals(partsOf("{", ["metadata.a"]), {});
  assertEquals(partsOf("", ["json.a"]), {});
});
