import { assertEquals, assertNotEquals } from "@std/assert";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";
import {
  identityReader,
  keyReader,
} from "../../../../lib/core/dedupe/record_keys.ts";
import { RecordView } from "../../../../proto/record_view.ts";
import { batchCodec, batchOf } from "../../../fixtures/drivers/batches.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const keyOf = (json: string, names = ["json.a"]) =>
  keyReader(names)(batchOf([{ payload: bytes(json) }]), 0);

Deno.test("keyReader() gives equal keys only for equal values of the same fields", () => {
  assertEquals(keyOf('{"a":7,"b":1}'), keyOf('{ "b": 2, "a": 7.0 }'));
  const both = ["json.a", "json.b"];
  const keys = [
    ...[
      "0",
      "false",
      "7",
      '"7"',
      '"007"',
      "9007199254740992",
      "9007199254740993",
      '"\\ud800"',
      '"\\ud801"',
    ].map((value) => keyOf(`{"a":${value}}`)),
    keyOf('{"b":7}', ["json.b"]),
    keyOf('{"a":"x,","b":"y"}', both),
    keyOf('{"a":"x","b":",y"}', both),
    ...[0xfe, 0xff].map((byte) =>
      keyReader(["key"])(batchOf([{ key: Uint8Array.of(byte) }]), 0)
    ),
  ];
  assertEquals(keys.filter((key) => "reason" in key), []);
  assertEquals(
    new Set(keys.map((key) => JSON.stringify(key))).size,
    keys.length,
  );
});

Deno.test("keyReader() gives one key for all spellings of a value", () => {
  for (
    const [first, ...others] of [
      ['{"b":"é/"}', '{"b":"\\u00e9\\/"}', '{"b":1,"\\u0062":"é/"}'],
      ['{"b":-0.5}', '{"b":-5e-1}', '{"b":1,"c":"\\n","b":-0.5}'],
      ['{"b":0}', '{"b":-0}', '{ "b" : 0.0 }'],
      ['{"b":1e-7}', '{"b":0.0000001}'],
    ]
  ) {
    const key = (json: string) => keyOf(`{"a":${json}}`, ["json.a.b"]);
    assertEquals("reason" in key(first!), false);
    for (const other of others) assertEquals(key(other), key(first!), other);
  }
});

Deno.test("keyReader() says why a record has no key", () => {
  for (const json of ["{}", '{"a":null}', '{"a":""}']) {
    assertEquals(keyOf(json), { reason: '"json.a" is missing or empty' });
  }
  assertEquals("reason" in keyOf('{"a":1} no JSON'), true);
});

Deno.test("identityReader() knows a connector's record by its idempotency key, and other records by their number", () => {
  const { plan } = readPipelines(
    "p.yaml",
    `{ id: p, edges: [file -> out, hook -> out, push -> out], stages: [
      { id: file, connector: { file: { path: a.csv, types: text } } },
      { id: hook, connector: { http: { listen: "127.0.0.1:1" } } },
      { id: push, source: push }, { id: out, sink: out }] }`,
  )[0]!;
  const identityOf = identityReader(plan.pipeline!);
  const identity = (sourceId: string, sequenceNumber: bigint, key: string) => {
    const id = { sourceId, sequenceNumber, idempotencyKey: bytes(key) };
    const batch = batchCodec.encode({ records: [{ id }] });
    return identityOf(new RecordView().reset(batch).addBatch(), 0);
  };
  assertEquals(identity("p/file", 1n, "a"), identity("p/file", 2n, "a"));
  assertNotEquals(identity("p/file", 1n, "a"), identity("p/file", 1n, "b"));
  for (const source of ["p/hook", "push"]) {
    assertEquals(identity(source, 1n, "a"), identity(source, 1n, "b"));
    assertNotEquals(identity(source, 1n, "a"), identity(source, 2n, "a"));
  }
});

Deno.test("behind a buffer, identityReader() trusts only the keys that belong to one record", () => {
  const { plan } = readPipelines(
    "p.yaml",
    `{ id: p, buffer: disk, edges: [file -> out, spans -> out, push -> out], stages: [
      { id: file, connector: { file: { path: a.csv, types: text } } },
      { id: spans, connector: { otlp: { listen: "127.0.0.1:1" } } },
      { id: push, source: shop }, { id: out, sink: out }] }`,
  )[0]!;
  const identityOf = identityReader(plan.running.pipeline!);
  const isTrusted = (stage: string, key: string) => {
    const sourceId = `p/${stage}.from-buffer`;
    const records = [1n, 2n].map((sequenceNumber) => (
      { id: { sourceId, sequenceNumber, idempotencyKey: bytes(key) } }
    ));
    const view = new RecordView().reset(batchCodec.encode({ records }))
      .addBatch();
    return identityOf(view, 0) === identityOf(view, 1);
  };
  assertEquals(
    [isTrusted("file", "a"), isTrusted("push", "shop\0number")],
    [true, true],
  );
  assertEquals(
    [isTrusted("spans", "a"), isTrusted("push", "shop-7")],
    [false, false],
  );
});
