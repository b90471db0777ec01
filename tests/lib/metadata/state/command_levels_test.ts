import { assertEquals } from "@std/assert";
import {
  decodeCommand,
  encodeCommand,
} from "../../../../lib/metadata/state/command.ts";
import {
  atLevel,
  commandLevel,
  levelOf,
  levelsOf,
  restoreLevel,
} from "../../../../lib/metadata/state/command_levels.ts";
import { sourceIdLabel } from "../../../../lib/metadata/state/pull_shares.ts";
import { StageType } from "../../../../proto/messages/router.ts";
import type { Command } from "../../../../proto/messages/state.ts";
import { configCodec } from "../../../fixtures/flow/pipelines.ts";

/** Levels as if leaving groups and the preferences of members were added later. */
const levels = { leaveGroup: 1, "joinGroup.preferences": 2 } as const;

const leave = { leaveGroup: { serviceId: "a", groupId: "g" } };
const join = {
  joinGroup: {
    serviceId: "a",
    groupId: "g",
    stageId: "s",
    preferences: [1],
    handsOver: false,
  },
};

Deno.test("levelsOf() returns the level that knows all fields of a command, and the one that knows its kind", () => {
  assertEquals(levelsOf(leave, levels), { full: 1, least: 1 });
  assertEquals(levelsOf(join, levels), { full: 2, least: 0 });
  // Unset fields do not raise the level.
  const plain = { joinGroup: { ...join.joinGroup, preferences: [] } };
  assertEquals(levelsOf(plain, levels), { full: 0, least: 0 });
  assertEquals(levelOf("joinGroup.preferences", levels), 2);
});

Deno.test("atLevel() drops the fields that a version of this level does not know", () => {
  const read = (command: Partial<Command>, level: number) => {
    const decoded = decodeCommand(encodeCommand(command));
    return typeof decoded !== "string" && atLevel(decoded, level, levels);
  };
  assertEquals(read(leave, 0), undefined);
  assertEquals(read(leave, 1), leave);
  assertEquals(read(join, 2), join);
  assertEquals(read(join, 1), {
    joinGroup: { ...join.joinGroup, preferences: [] },
  });
});

Deno.test("levelsOf() is 0 for every command of the first release", () => {
  assertEquals(levelsOf(leave), { full: 0, least: 0 });
  assertEquals(levelsOf(join), { full: 0, least: 0 });
  assertEquals(decodeCommand(encodeCommand(join), 0), join);
  assertEquals(commandLevel, 3);
});

Deno.test("levelsOf() is 1 for the registration of a source replica", () => {
  const withLabels = (labels: { [name: string]: string }) =>
    levelsOf({ registerService: { service: { metadata: { labels } } } });
  assertEquals(withLabels({ [sourceIdLabel]: "a" }), { full: 1, least: 1 });
  assertEquals(withLabels({ zone: "a" }), { full: 0, least: 0 });
});

Deno.test("levelsOf() is 2 for a pipeline with a connector, a function or a buffer, and 3 with own_keys, dedupe, hosts or every, also in a backup", () => {
  const source = { id: "a", stageType: 1 };
  const levels = [
    { stages: [source] },
    { stages: [{ connector: { name: "log" } }] },
    { stages: [{ function: { code: "x" } }] },
    { stages: [source], buffer: { name: "jetstream" } },
    { stages: [{ connector: { name: "log" }, ownKeys: true }] },
    { stages: [{ dedupe: {} }] },
    { stages: [{ function: { code: "x", hosts: ["a"] } }] },
    { stages: [{ function: { code: "x", every: { seconds: 1n } } }] },
  ].map((init) => {
    const pipeline = { config: configCodec.encode(init) };
    return [
      { createPipeline: pipeline },
      { updatePipeline: pipeline },
      { beginRestore: { level: restoreLevel([pipeline]) } },
    ].map((command) => levelsOf(command).least).join();
  });
  assertEquals(levels, [
    "0,0,0",
    "2,2,2",
    "2,2,2",
    "2,2,2",
    ...Array(4).fill("3,3,3"),
  ]);
});

Deno.test("levelsOf() is 3 for sqlite, create, and a lookup in a database", () => {
  const levels = [
    { name: "sqlite", options: "" },
    { name: "postgres", options: '{"create":true}' },
    { name: "postgres", options: '{"query":"select $1"}' },
  ].map((connector) => {
    const config = configCodec.encode({ stages: [{ connector }] });
    return levelsOf({ createPipeline: { config } }).least;
  });
  assertEquals(levels, [3, 3, 3]);
});

Deno.test("levelsOf() is 3 for a pipeline that sets on_gap, is a mirror or has a schema", () => {
  const named = (options: string) => ({ name: "any", options });
  const levels = [
    { stages: [{ connector: named('{"on_gap":"stop"}') }] },
    { stages: [{ stageType: 1 }], buffer: named('{"on_gap":"stop"}') },
    { stages: [{ connector: named('{"existing_rows":true}') }] },
    { stages: [{ connector: named('{"columns":{"on_gap":"key"}}') }] },
    { stages: [{ connector: named('{"registry":{}}') }] },
    { stages: [{ connector: named('{"format":"avro"}') }] },
    { stages: [{ connector: named('{"format":"csv"}') }] },
  ].map((init) =>
    levelsOf({ createPipeline: { config: configCodec.encode(init) } }).least
  );
  assertEquals(levels, [3, 3, 3, 2, 3, 3, 2]);
});

Deno.test("levelsOf() needs level 3 for the options of logs", () => {
  const levelOfSource = (options: object): number => {
    const connector = { name: "file", options: JSON.stringify(options) };
    const stages = [{ connector, stageType: StageType.Source }];
    const config = configCodec.encode({ stages });
    return levelsOf({ createPipeline: { config } }).least;
  };
  assertEquals(levelOfSource({ path: "logs/**", delimiter: "/" }), 2);
  for (
    const options of [
      { path: "pods/*/*.log" },
      { exclude: ["a"] },
      { format: "container" },
      { multiline: {} },
      { start: "end" },
      { when_done: {} },
    ]
  ) assertEquals(levelOfSource(options), 3);
});

Deno.test("levelsOf() needs level 3 for OAuth and the new fields of a signature", () => {
  const levels = [
    '{"oauth":{}}',
    '{"signature":{"scheme":"stripe"}}',
    '{"signature":{"header":"a","other_secrets":["b"]}}',
    '{"signature":{"header":"a"}}',
  ].map((options) => {
    const stages = [{ connector: { name: "http", options } }];
    const config = configCodec.encode({ stages });
    return levelsOf({ createPipeline: { config } }).least;
  });
  assertEquals(levels, [3, 3, 3, 2]);
});

Deno.test("levelsOf() needs level 3 for a sink that deletes at a tombstone", () => {
  for (const name of ["postgres", "elasticsearch", "opensearch"]) {
    const connector = { name, options: '{"tombstones":"delete"}' };
    const config = configCodec.encode({ stages: [{ connector }] });
    assertEquals(levelsOf({ createPipeline: { config } }).least, 3);
  }
});

Deno.test("levelsOf() needs level 3 for the later options of Kafka", () => {
  const levels = [{ topic: "a.{{key}}" }, { topics: [] }, { group: "g" }, {
    topic: "a",
    tombstones: "skip",
  }]
    .map((options) => {
      const connector = { name: "kafka", options: JSON.stringify(options) };
      const config = configCodec.encode({ stages: [{ connector }] });
      return levelsOf({ createPipeline: { config } }).least;
    });
  assertEquals(levels, [3, 3, 3, 2]);
});

Deno.test("levelsOf() needs level 3 for Parquet and for compression, but not for Kafka's compression", () => {
  const levels = [
    { name: "s3", options: '{"format":"parquet"}' },
    { name: "s3", options: '{"partition_by":["date"]}' },
    { name: "http", options: '{"compression":"zstd"}' },
    { name: "kafka", options: '{"compression":"zstd"}' },
    { name: "otlp", options: '{"protocol":"http"}' },
    { name: "otlp", options: '{"split":true}' },
    { name: "otlp", options: '{"compression":"gzip"}' },
  ].map((connector) => {
    const config = configCodec.encode({ stages: [{ connector }] });
    return levelsOf({ createPipeline: { config } }).least;
  });
  assertEquals(levels, [3, 3, 3, 2, 3, 3, 3]);
});

Deno.test("levelsOf() needs level 3 for the roles, the encryption and the parts of s3", () => {
  const names =
    "web_identity container_credentials encryption customer_key part_bytes region";
  const levels = names.split(" ").map((name) => {
    const connector = { name: "s3", options: JSON.stringify({ [name]: 1 }) };
    const config = configCodec.encode({ stages: [{ connector }] });
    return levelsOf({ createPipeline: { config } }).least;
  });
  assertEquals(levels, [3, 3, 3, 3, 3, 2]);
});
