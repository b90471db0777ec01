/** Contexts, rules, associations, modes and the other framings of Confluent's registry. */
import { Buffer } from "node:buffer";
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { registryLagMs } from "../../../../../lib/connectors/shared/schemas/limits.ts";
import type { Record } from "../../../../../proto/messages/common.ts";
import { bytesOf, textOf } from "../../../../fixtures/drivers/direct_stage.ts";
import { schemaSamples } from "../../../../fixtures/formats/schema_samples.ts";
import {
  assertWaits,
  record,
  Topic,
} from "../../../../fixtures/mocks/memory_topic.ts";
import { MockRegistry } from "../../../../fixtures/mocks/mock_registry.ts";

const refused = Code.FailedPrecondition;
const hide = {
  name: "hide",
  kind: "TRANSFORM",
  type: "ENCRYPT",
  mode: "WRITEREAD",
};

Deno.test("an id and its references count in the context of the subject", async () => {
  await using mock = new MockRegistry();
  const registry = { url: mock.url }, topic = new Topic();
  await mock.avro("other", record("R", "b", "a"));
  await mock.avro("part", record("R", "y", "x"));
  await mock.avro(":.prod:part", record("R", "a", "b"));
  const references = [{ name: "R", subject: "part", version: 1 }];
  mock.add(":.prod:t-value", { schema: '"R"', references });
  const right = '{"a":1,"b":2}';
  topic.messages.push({ payload: Buffer.of(0, 0, 0, 0, 2, 2, 4) });
  assertEquals(await topic.payloads({ registry }), [right]);
  // The id 1 belongs to another subject of the context.
  topic.messages.push({ payload: Buffer.of(0, 0, 0, 0, 1, 2, 4) });
  const value_schema = { subject: ":.prod:t-value" };
  assertEquals(await topic.payloads({ registry, value_schema }), [
    right,
    right,
  ]);
});

Deno.test("a sink registers its imports in the context of its subject", async () => {
  await using mock = new MockRegistry();
  const { choice, payloads } = schemaSamples.protobuf, topic = new Topic();
  const registry = { url: mock.url }, subject = ":.prod:t-value";
  await using sink = await topic.open({
    registry,
    value_schema: { ...choice, subject },
  });
  assertEquals(await sink.write(payloads), ["ok", "ok"]);
  assertEquals([...mock.subjects.keys()], [":.prod:place.proto", subject]);
  assertEquals(await topic.payloads({ registry }), payloads);
});

Deno.test("a sink writes nothing under a rule that transforms, also if its own schema inherits it", async () => {
  await using mock = new MockRegistry();
  const registry = { url: mock.url }, topic = new Topic();
  await mock.avro("t-value", record("R", "a"));
  await using running = await topic.open({ registry });
  assertEquals(await running.write(["{}"]), ["ok"]);
  topic.messages.length = 0;
  await mock.avro("t-value", record("R", "a", "b"), {
    ruleSet: { domainRules: [hide] },
  });
  for (const json of ['{"b":1}', "{}"]) {
    await assertWaits(() => running.write([json]), refused, 'rule "hide"');
  }
  const value_schema = { text: JSON.stringify(record("R", "c")) };
  for (const given of [{ registry }, { registry, value_schema }]) {
    await assertWaits(
      () => topic.check("sink", given),
      refused,
      "ignore_rules",
    );
    await using sink = await topic.open(given);
    await assertWaits(() => sink.write(["{}"]), refused, '"ENCRYPT"');
  }
  assertEquals(topic.messages, []);
  await using sink = await topic.open({
    registry: { ...registry, ignore_rules: ["hide"] },
  });
  assertEquals(await sink.write(["{}"]), ["ok"]);
});

Deno.test("a source waits at a rule that transforms, until it is named", async () => {
  for (const phase of ["encodingRules", "domainRules"]) {
    await using mock = new MockRegistry();
    const registry = { url: mock.url }, topic = new Topic();
    const make = await mock.avro("t-value", "int", {
      ruleSet: { [phase]: [hide] },
    });
    topic.messages.push({ payload: make("1") });
    await assertWaits(() => topic.read({ registry }), refused, 'rule "hide"');
    await assertWaits(
      () => topic.check("source", { registry }),
      refused,
      "ignore_rules",
    );
    const named = { registry: { ...registry, ignore_rules: ["hide"] } };
    assertEquals(await topic.check("source", named), []);
    assertEquals(await topic.payloads(named), ["1"]);
  }
});

Deno.test("apply refuses a condition, and a stored stage runs on", async () => {
  await using mock = new MockRegistry();
  const registry = { url: mock.url }, topic = new Topic();
  await mock.avro("t-value", "int", {
    ruleSet: { domainRules: [{ ...hide, kind: "CONDITION", type: "CEL" }] },
  });
  for (const side of ["source", "sink"] as const) {
    await assertWaits(
      () => topic.check(side, { registry }),
      refused,
      "checked",
    );
  }
  await using sink = await topic.open({ registry });
  assertEquals(await sink.write(["1"]), ["ok"]);
  assertEquals(await topic.payloads({ registry }), ["1"]);
});

Deno.test("a sink takes the subject that is associated with the topic of its own cluster", async () => {
  await using mock = new MockRegistry();
  const registry = { url: mock.url }, topic = new Topic();
  const associate = async (subject: string, resourceNamespace: string) => {
    await mock.avro(subject, record("R", subject));
    mock.associations.push({
      subject,
      resourceNamespace,
      resourceName: "t",
      associationType: "value",
    });
  };
  await mock.avro("t-value", record("R", "plain"));
  for (const cluster of ["foreign", "own"]) {
    await associate(cluster, cluster);
    await using sink = await topic.open({ registry });
    await sink.write(["{}"]);
  }
  assertEquals(await topic.payloads({ registry }), [
    '{"plain":0}',
    '{"own":0}',
  ]);
  await associate("second", "own");
  await assertWaits(
    () => topic.check("sink", { registry }),
    refused,
    "value_schema.subject",
  );
  assertEquals(
    await topic.check("sink", { registry, value_schema: { subject: "own" } }),
    [],
  );
});

Deno.test("apply refuses a sink that cannot register its schema, unless the registry has it", async () => {
  await using mock = new MockRegistry();
  const topic = new Topic();
  const given = {
    registry: { url: mock.url },
    value_schema: schemaSamples.protobuf.choice,
  };
  const close = () => {
    mock.intercept = ({ url }) =>
      url.endsWith("/versions") ? new Response("", { status: 403 }) : undefined;
  };
  mock.mode = "READONLY";
  await assertWaits(() => topic.check("sink", given), refused, "READONLY");
  mock.mode = "READWRITE";
  close();
  await assertWaits(() => topic.check("sink", given), refused, "403");
  mock.intercept = () => undefined;
  assertEquals([await topic.check("sink", given), mock.schemas], [[], []]);
  await using sink = await topic.open(given);
  await sink.write(["{}"]);
  close();
  assertEquals(await topic.check("sink", given), []);
});

Deno.test("a message waits for a registry that learns its id late", async () => {
  await using mock = new MockRegistry();
  const topic = new Topic(registryLagMs);
  topic.messages.push({ payload: (await mock.avro("t-value", "int"))("7") });
  let misses = 2;
  mock.intercept = ({ url }) =>
    url.includes("/ids/") && misses-- > 0
      ? Response.json({ error_code: 40403 }, { status: 404 })
      : undefined;
  assertEquals(await topic.payloads({ registry: { url: mock.url } }), ["7"]);
});

Deno.test("a source reads a GUID before a message or in a header, and no sink passes that header on", async () => {
  await using mock = new MockRegistry();
  const registry = { url: mock.url }, topic = new Topic();
  await mock.avro("t-value", record("R", "a"));
  await mock.avro("t-key", "string");
  const ids = {
    "kafka.base64.__value_schema_id": mock.guidFrame(1).toString("base64"),
    __key_schema_id: "\0\0\0\0\x02",
  };
  topic.messages.push(
    { payload: Buffer.concat([mock.guidFrame(1), Buffer.of(2)]) },
    {
      key: Buffer.of(2, 0x6b),
      payload: Buffer.of(4),
      metadata: { ...ids, own: "x" },
    },
    { payload: Buffer.of(1, ...Array(16).fill(0xab), 2) },
  );
  const [first, second, unknown] = await topic.read({
    registry,
    key_schema: {},
  });
  assertEquals(
    [
      textOf(first!.payload),
      textOf(second!.key),
      textOf(second!.payload),
      second!.metadata,
    ],
    ['{"a":1}', "k", '{"a":2}', { own: "x" }],
  );
  assertMatch(unknown!.metadata!.error!, /GUID abababab-abab-/);
  await using sink = await topic.open({ registry });
  await sink.write([{ payload: bytesOf("{}"), metadata: ids }]);
  assertEquals(Object.keys(topic.messages.at(-1)!.metadata!), [
    "__key_schema_id",
  ]);
});

Deno.test("a copy keeps the branch of each Avro union, and the type of each Protobuf message", async () => {
  await using mock = new MockRegistry();
  const twins = [record("Paid", "n"), record("Refunded", "n")];
  const nested = {
    type: "record",
    name: "Log",
    fields: [
      { name: "all", type: { type: "array", items: twins } },
      {
        name: "a/b",
        type: { type: "map", values: ["string", "bytes", "Paid", "Refunded"] },
      },
    ],
  };
  const messages =
    "message Paid { int32 n = 1; } message Refunded { int32 n = 1; }";
  const cases = [
    [{ schema: JSON.stringify(twins) }, "020e"],
    [
      { schema: JSON.stringify(nested) },
      "04020e000e00" + "060222020261" + "027b060e" + "022c000261" + "00",
    ],
    [
      { schema: `syntax = "proto3"; ${messages}`, schemaType: "PROTOBUF" },
      "02020807",
    ],
  ] as const;
  for (const [entry, hex] of cases) {
    const registry = { url: mock.url }, topic = new Topic();
    const payload = Buffer.from(
      `000000000${mock.add("t-value", entry)}${hex}`,
      "hex",
    );
    topic.messages.push({ payload });
    await using sink = await topic.open({ registry });
    const records = await topic.read({ registry }) as Partial<Record>[];
    assertEquals(await sink.write(records), ["ok"]);
    assertEquals(Buffer.from(topic.messages[1]!.payload!), payload);
  }
});

Deno.test("a pipeline that has had a UUID as Base64 keeps that form, unless its option says otherwise", async () => {
  await using mock = new MockRegistry();
  const registry = { url: mock.url }, topic = new Topic();
  const type = { type: "fixed", name: "U", size: 16, logicalType: "uuid" };
  const make = await mock.avro("t-value", {
    type: "record",
    name: "R",
    fields: [{ name: "id", type }],
  });
  const text = '{"id":"00000000-0000-0000-0000-0000000000ff"}';
  const base64 = '{"id":"AAAAAAAAAAAAAAAAAAAA/w=="}';
  topic.messages.push({ payload: make(text) }, { payload: make(base64) });
  assertEquals(await topic.payloads({ registry }), [text, text]);
  topic.announced = { kind: "object", fields: [["id", { kind: "bytes" }]] };
  for (const value_schema of [{}, { subject: "t-value" }]) {
    assertEquals(await topic.payloads({ registry, value_schema }), [
      base64,
      base64,
    ]);
  }
  assertEquals(
    await topic.payloads({ registry, value_schema: { base64: false } }),
    [text, text],
  );
});
