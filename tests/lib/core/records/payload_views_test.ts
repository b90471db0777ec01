import { assertEquals, assertThrows } from "@std/assert";
import { ByteWriter } from "../../../../lib/core/records/byte_writer.ts";
import {
  type Output,
  ViewedRecord,
} from "../../../../lib/core/records/payload_views.ts";
import type { FunctionRecord } from "../../../../lib/sdk/serve_transform.ts";

type Change = (record: FunctionRecord) => Output;

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);
const order = '{ "id": 12345678901234567890, "total": 1.50 }';

function payloadAfter(change: Change, payload = utf8(order)): unknown {
  const record = new ViewedRecord({
    recordType: "",
    key: utf8(""),
    payload,
    metadata: {},
  });
  const made = ViewedRecord.payloadOf(change(record), record);
  if (made instanceof ByteWriter) return made.written;
  return typeof made === "string" ? utf8(made) : made;
}

Deno.test("payloadOf() keeps the exact bytes if the views were only read", () => {
  const changes: Change[] = [
    (r) => r,
    (r) => ({ ...r, recordType: `${r.json.total}` }),
    (r) => ({ json: r.json }),
    (r) => ({ ...r, json: r.json, text: r.text, bytes: r.bytes }),
  ];
  for (const change of changes) assertEquals(payloadAfter(change), utf8(order));
  const binary = Uint8Array.of(255);
  assertEquals(payloadAfter((r) => ({ ...r }), binary), binary);
});

Deno.test("payloadOf() takes the changed view, and keeps large integers exact", () => {
  const changed = '{"id":12345678901234567890,"total":2}';
  const changes: Change[] = [
    (r) => ({ ...r, json: { ...r.json, total: 2 } }),
    (r) => (r.json.total = 2, r),
    (r) => (r.json.total = 2, { ...r }),
    (r) => (r.json = { id: r.json.id, total: 2 }, { ...r }),
    (r) => (r.text = changed, r),
    (r) => (r.bytes = utf8(changed), r),
    (r) => ({ ...r, json: r.json, text: changed }),
    (r) => (r.json.total = 3, { ...r, payload: utf8(changed) }),
    () => ({ bytes: utf8(changed) }),
  ];
  for (const change of changes) {
    assertEquals(payloadAfter(change), utf8(changed), `${change}`);
  }
  assertEquals(payloadAfter((r) => ({ ...r, text: "" })), utf8(""));
  assertEquals(payloadAfter((r) => ({ ...r, json: null })), utf8("null"));
});

Deno.test("payloadOf() refuses two changed views, and a view of the wrong type", () => {
  const cases: [Change, string][] = [
    [(r) => ({ ...r, json: 1, text: "2" }), 'changed "text" and "json"'],
    [(r) => (r.json.a = 1, r.text = "2", r), 'changed "text" and "json"'],
    [() => ({ payload: utf8("1"), text: "2" }), '"payload" and "text"'],
    [(r) => ({ ...r, json: r.json.missing }), "JSON value, found undefined"],
    [() => ({ json: { a: [NaN] } }), '"json.a.0" of a returned record must be'],
    [(r) => ({ ...r, text: 5 }), "must be a string, found 5"],
    [(r) => ({ ...r, bytes: "a" }), 'must be a Uint8Array, found "a"'],
  ];
  for (const [change, message] of cases) {
    assertThrows(() => payloadAfter(change), TypeError, message);
  }
});

Deno.test("ViewedRecord says why a payload has no such view", () => {
  assertThrows(
    () => payloadAfter((r) => r.json, utf8("hello")),
    TypeError,
    "the payload is not JSON",
  );
  assertThrows(
    () => payloadAfter((r) => r.json, Uint8Array.of(255)),
    TypeError,
    "the payload is not UTF-8",
  );
});
