/** Schemas around a driver that keeps its messages in memory, with a mock of the registry. */
import { Buffer } from "node:buffer";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { unreadableType } from "../../../../../lib/base/unreadable_type.ts";
import {
  kafkaSink,
  kafkaSource,
} from "../../../../../lib/connectors/kafka/definition.ts";
import { schemaTypes } from "../../../../../lib/connectors/shared/formats/message_codec.ts";
import { Faults } from "../../../../../lib/core/topology/faults.ts";
import type { Record } from "../../../../../proto/messages/common.ts";
import { tlsFolder } from "../../../../fixtures/servers/server_program.ts";
import {
  bytesOf,
  optionsOf,
  stageOf,
  textOf,
} from "../../../../fixtures/drivers/direct_stage.ts";
import { schemaSamples } from "../../../../fixtures/formats/schema_samples.ts";
import {
  assertWaits,
  place,
  record,
  Topic,
} from "../../../../fixtures/mocks/memory_topic.ts";
import { MockRegistry } from "../../../../fixtures/mocks/mock_registry.ts";

const tombstone = { metadata: { "kafka.tombstone": "true" } };
const down = () => new Response("restarting", { status: 503 });

for (const type of schemaTypes) {
  const { choice, payloads } = schemaSamples[type];
  Deno.test(`a ${type} schema from a file works with a registry and without`, async () => {
    await using mock = new MockRegistry();
    const registry = { url: mock.url };
    for (
      const [written, read] of [
        [{ registry }, { registry }],
        [{}, { value_schema: choice }],
      ]
    ) {
      const topic = new Topic();
      await using sink = await topic.open({ ...written, value_schema: choice });
      assertEquals(await sink.write(payloads), ["ok", "ok"]);
      assertEquals(await topic.payloads(read!), payloads);
    }
    const imports = type === "protobuf" ? ["place.proto"] : [];
    assertEquals([...mock.subjects.keys()], [...imports, "t-value"]);
  });
}

Deno.test("a source follows the schema of each message, or gives all the form of one", async () => {
  await using mock = new MockRegistry();
  const registry = { url: mock.url }, topic = new Topic();
  const first = await mock.avro("t-value", record("Order", "a"));
  const second = await mock.avro("t-value", record("Order", "a", "b"));
  for (
    const payload of [first('{"a":1}'), second('{"a":2,"b":3}'), first("{}")]
  ) {
    topic.messages.push({ payload });
  }
  topic.messages[2]!.recordType = "own";
  const records = await topic.read({ registry });
  assertEquals(
    records.map((each) => [textOf(each.payload), each.recordType, each.cursor]),
    [
      ['{"a":1}', "Order", "0"],
      ['{"a":2,"b":3}', "Order", "1"],
      ['{"a":0}', "own", "2"],
    ],
  );
  assertEquals(mock.requests.filter((each) => each.includes("ids")), [
    "GET /schemas/ids/1",
    "GET /schemas/ids/2",
  ]);
  assertEquals(
    await topic.payloads({ registry, value_schema: { subject: "t-value" } }),
    ['{"a":1,"b":0}', '{"a":2,"b":3}', '{"a":0,"b":0}'],
  );
});

Deno.test("a source splits a batch whose JSON is large, and keeps each cursor", async () => {
  await using mock = new MockRegistry();
  const name = "n".repeat(500_000), topic = new Topic();
  const payload = (await mock.avro("t-value", record("R", name)))("{}");
  topic.messages.push(...Array(12).fill({ payload }));
  const records = await topic.read({ registry: { url: mock.url } });
  assertEquals(records.map(({ cursor }) => Number(cursor)), [
    ...Array(12).keys(),
  ]);
});

Deno.test("a message that cannot be decoded is unreadable, and keeps its bytes", async () => {
  await using mock = new MockRegistry();
  const topic = new Topic(),
    make = await mock.avro("t-value", record("R", "a"));
  const key = (await mock.avro("t-key", "string"))('"k"');
  const loop = [{ name: "L", subject: "loop", version: 1 }];
  const circular = mock.add("loop", { schema: '"int"', references: loop });
  const cases: [Partial<Record>, RegExp][] = [
    [
      { key, payload: bytesOf('{"a":1}') },
      /value: it does not begin with a zero/,
    ],
    [
      { key, payload: make("{}").subarray(0, 5) },
      /value: the field "a" does not end/,
    ],
    [
      { key, payload: Buffer.of(0, 0, 0, 0, 99, 0) },
      /schema 99, but the registry does not have it/,
    ],
    [{ key, payload: Buffer.of(0, 0, 0, 0, circular, 0) }, /circular/],
    [{ key, payload: Buffer.of() }, /value: it does not begin/],
    [{ key: bytesOf("k"), payload: make("{}") }, /key: it does not begin/],
  ];
  topic.messages.push(...cases.map(([message]) => message), {
    key,
    ...tombstone,
  });
  const records = await topic.read({
    registry: { url: mock.url },
    key_schema: {},
  });
  cases.forEach(([{ key, payload }, words], i) => {
    const found = records[i]!;
    assertEquals(found.recordType, unreadableType);
    assertEquals(
      [[...found.key!], [...found.payload!]],
      [[...key!], [...payload!]],
    );
    assertMatch(found.metadata!.error!, words);
  });
  const last = records.at(-1)!;
  assertEquals(
    [textOf(last.key), textOf(last.payload), last.recordType],
    ["k", "", ""],
  );
});

Deno.test("records wait while the registry is down, refuses the login, or is no registry", async () => {
  await using mock = new MockRegistry();
  const registry = { url: mock.url }, topic = new Topic();
  topic.messages.push({ payload: (await mock.avro("t-value", "int"))("1") });
  await using sink = await topic.open({ registry });
  const faults: [() => Response, Code, string][] = [
    [down, Code.Unavailable, "503: restarting"],
    [
      () => new Response("", { status: 401 }),
      Code.FailedPrecondition,
      "Check the login",
    ],
    [
      () => new Response("", { status: 404 }),
      Code.FailedPrecondition,
      '"registry.url"',
    ],
    [() => new Response("<html>"), Code.FailedPrecondition, '"registry.url"'],
  ];
  for (const [answer, code, words] of faults) {
    mock.intercept = answer;
    await assertWaits(() => topic.read({ registry }), code, words);
    await assertWaits(() => sink.write(["2"]), code, words);
  }
  mock.intercept = () => undefined;
  assertEquals(await sink.write(["2"]), ["ok"]);
  assertEquals(await topic.payloads({ registry }), ["1", "2"]);
  mock.intercept = down;
  assertEquals(await sink.write(["3"]), ["ok"]);
  // A newer schema could accept this record.
  await assertWaits(() => sink.write(["1.5"]), Code.Unavailable, "503");
});

Deno.test("a sink takes a new version before it refuses a record, unless the version is set", async () => {
  await using mock = new MockRegistry();
  const registry = { url: mock.url }, topic = new Topic();
  await mock.avro("t-value", record("R", "a"));
  await using latest = await topic.open({ registry, key: "json.a" });
  await using fixed = await topic.open({
    registry,
    value_schema: { version: 1 },
  });
  const refused = { payload: bytesOf("{}"), recordType: "refused" };
  const results = await latest.write(['{"b":1}', "x", refused, '{"a":7}']);
  assertMatch(
    results.join("\n"),
    /"b" is not in the schema.*\n.*must be JSON.*\nError: no\nok$/,
  );
  assertEquals(textOf(topic.messages[0]!.key), "7");
  await mock.avro("t-value", record("R", "a", "b"));
  assertEquals(await latest.write(['{"b":1}']), ["ok"]);
  assertMatch((await fixed.write(['{"b":1}']))[0]!, /not in the schema/);
  assertEquals(await topic.payloads({ registry }), [
    '{"a":7}',
    '{"a":0,"b":1}',
  ]);
});

Deno.test("a key is a text or JSON, as its schema needs it", async () => {
  await using mock = new MockRegistry();
  const registry = { url: mock.url };
  await mock.avro("t-value", "null");
  const cases = [
    ["string", "7"],
    ["string", '"a"'],
    ["long", "9007199254740993"],
    [record("K", "id"), '{"id":1}'],
    ["long", ""],
  ] as const;
  for (const [schema, key] of cases) {
    const topic = new Topic(), key_schema = { text: JSON.stringify(schema) };
    await using sink = await topic.open({ registry, key_schema });
    assertEquals(await sink.write([{ key: bytesOf(key), ...tombstone }]), [
      "ok",
    ]);
    const [{ key: bytes, payload }] = topic.messages as [Record];
    assertEquals([bytes[0], payload.length], [key ? 0 : undefined, 0]);
    const [found] = await topic.read({ registry, key_schema: {} });
    assertEquals(textOf(found!.key), key);
  }
});

Deno.test("a sink writes with a login that may not register, if the schema is known", async () => {
  await using mock = new MockRegistry();
  const topic = new Topic();
  mock.intercept = ({ url }) =>
    url.endsWith("/versions") ? new Response("", { status: 403 }) : undefined;
  await using sink = await topic.open({
    registry: { url: mock.url },
    value_schema: { text: '"int"' },
  });
  await assertWaits(() => sink.write(["1"]), Code.FailedPrecondition, "403");
  await mock.avro("t-value", "int");
  assertEquals(await sink.write(["1"]), ["ok"]);
});

Deno.test("apply checks the registry over TLS with its login, and the schema", async () => {
  const pem = (name: string) => Deno.readTextFileSync(`${tlsFolder}/${name}`);
  await using mock = new MockRegistry({
    cert: pem("server.pem"),
    key: pem("server.key"),
  });
  mock.intercept = ({ headers, url }) =>
    headers.get("authorization") !== `Basic ${btoa("ada:secret")}`
      ? new Response("", { status: 401 })
      : url.includes("compatibility/subjects/strict")
      ? Response.json({ is_compatible: false })
      : undefined;
  const login = {
    url: mock.url,
    tls: { ca: pem("ca.pem") },
    username: "ada",
    password: "secret",
  };
  const check = (value_schema: object, more = {}) =>
    new Topic().sink.check!(
      optionsOf(kafkaSink, {
        ...place,
        registry: { ...login, ...more },
        value_schema,
      }),
      stageOf(),
    );
  const text = '"int"', refused = Code.FailedPrecondition;
  assertEquals(await check({ text }), []);
  assertEquals(mock.schemas, []);
  await assertWaits(() => check({ text }, { password: "x" }), refused, "401");
  await assertWaits(
    () => check({ text }, { tls: {} }),
    Code.Unavailable,
    "certificate",
  );
  await assertWaits(
    () => check({ text: '"x"' }, { tls: {} }),
    refused,
    '"x" is not defined',
  );
  await assertWaits(() => check({ file: "none.avsc" }), refused, '"none.avsc"');
  await assertWaits(() => check({}), refused, 'no subject "t-value"');
  await assertWaits(
    () => check({ text, subject: "strict" }),
    refused,
    "not compatible",
  );
});

Deno.test("the options of schemas name what does not fit, and what they use", () => {
  const registry = { url: "https://registry" };
  for (
    const [given, words] of [
      [{ key_schema: {} }, 'needs "registry"'],
      [{ value_schema: { file: "a", text: "b" } }, 'either "file" or "text"'],
      [{ registry, value_schema: { type: "json" } }, 'needs "file" or "text"'],
      [{ registry, mirror: true, value_schema: {} }, "a mirror does not use"],
      [
        { registry, mirror: true, envelope: "debezium_with_schema" },
        "envelope: debezium",
      ],
    ] as const
  ) {
    const faults = new Faults();
    kafkaSink.options.read({ ...place, ...given }, "kafka", faults);
    assert(faults.list()[0]?.description.includes(words), words);
  }
  assertEquals(
    kafkaSource.facts(
      optionsOf(kafkaSource, {
        ...place,
        registry,
        key_schema: { file: "k.avsc" },
      }),
      stageOf(),
    ).uses,
    { hosts: ["127.0.0.1:1", "registry:443"], paths: ["k.avsc"] },
  );
});

Deno.test("a source warns once of a field that its Protobuf schema lacks", async () => {
  await using mock = new MockRegistry();
  const schemaWith = (more: string) => ({
    type: "protobuf",
    text:
      `syntax = "proto3"; message Order { Item item = 1; } message Item { int32 a = 1; ${more} }`,
  });
  const payloads = Array(2).fill('{"item":{"a":1,"b":2}}');
  for (const framing of [{}, { registry: { url: mock.url } }]) {
    const topic = new Topic();
    const old = { ...framing, value_schema: schemaWith("") };
    const current = { ...framing, value_schema: schemaWith("int32 b = 2;") };
    await using sink = await topic.open(current);
    await sink.write(payloads);
    assertEquals(await topic.payloads(old), Array(2).fill('{"item":{"a":1}}'));
    assertMatch(topic.warnings.pop()!, /not in the Protobuf schema/);
    assertEquals(
      [await topic.payloads(current), topic.warnings],
      [payloads, []],
    );
  }
});

Deno.test("a field beyond the producer's own schema is unreadable, until the user names a schema", async () => {
  await using mock = new MockRegistry();
  const registry = { url: mock.url };
  const text = 'syntax = "proto3"; message Item { int32 a = 1; }';
  const chosen = { registry, value_schema: { type: "protobuf", text } };
  const topic = new Topic();
  await using sink = await topic.open(chosen);
  await sink.write(['{"a":1}']);
  const message = topic.messages[0]!;
  const secondField = [0x10, 2];
  message.payload = Uint8Array.of(...message.payload!, ...secondField);
  const [refused] = await topic.read({ registry });
  assertMatch(refused!.metadata!.error!, /the field 2, .* Item .*value_schema/);
  assertEquals(await topic.payloads(chosen), ['{"a":1}']);
});
