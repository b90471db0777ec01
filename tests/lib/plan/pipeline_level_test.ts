import { assertEquals } from "@std/assert";
import { pipelineLevel } from "../../../lib/plan/pipeline_level.ts";
import { Plan } from "../../../lib/plan/plan.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import {
  type PipelineConfig,
  StageType,
} from "../../../proto/messages/router.ts";
import { configCodec } from "../../fixtures/flow/pipelines.ts";
import { generated, planFrom } from "../../fixtures/flow/plans.ts";

function levelOf(config: MessageInit<PipelineConfig>): number {
  return pipelineLevel(
    new Plan(configCodec.decode(configCodec.encode(config))),
  );
}

function levelOfStage(
  stageType: StageType,
  name: string,
  options: object,
): number {
  const connector = { name, options: JSON.stringify(options) };
  return levelOf({ stages: [{ stageType, connector }] });
}

const source = (name: string, options: object) =>
  levelOfStage(StageType.Source, name, options);
const sink = (name: string, options: object) =>
  levelOfStage(StageType.Sink, name, options);

Deno.test("pipelineLevel() is 0 for services, and 2 with a connector, a function or a buffer", () => {
  const stages = [{ id: "a", stageType: StageType.Source }];
  const buffer = (options: string) => ({
    stages,
    buffer: { name: "jetstream", options },
  });
  assertEquals(levelOf({ stages }), 0);
  assertEquals(sink("log", {}), 2);
  assertEquals(levelOf({ stages: [{ function: { code: "x" } }] }), 2);
  assertEquals(levelOf(buffer("{}")), 2);
  assertEquals(levelOf(buffer('{"on_gap":"stop"}')), 3);
});

Deno.test("pipelineLevel() counts a later value of a choice, and a later option that is null", () => {
  assertEquals(source("file", { path: "a", format: "csv" }), 2);
  assertEquals(source("file", { path: "a", format: "tsv" }), 3);
  assertEquals(source("file", { path: "a", start: null }), 3);
});

Deno.test("pipelineLevel() is 3 for references with a default or in a number", () => {
  assertEquals(source("generate", { key: "${env:A}" }), 2);
  assertEquals(source("generate", { key: "${env:A:-a}" }), 3);
  assertEquals(source("generate", { rate: "${env:A}" }), 3);
  assertEquals(sink("http", { headers: { a: "${env:A:-a}" } }), 3);
  assertEquals(sink("http", { dead_letter_statuses: ["${env:A}"] }), 3);
});

Deno.test("pipelineLevel() is 3 for values that the second release accepts and misreads", () => {
  assertEquals(source("postgres", { tables: ["public.*"] }), 3);
  assertEquals(source("file", { path: "in/*.parquet" }), 3);
  assertEquals(source("s3", { suffix: ".avro" }), 3);
  assertEquals(sink("file", { path: "out.jsonl.gz" }), 3);
  assertEquals(source("file", { path: "in/*.jsonl.gz" }), 2);
});

Deno.test("pipelineLevel() is 4 for a Parquet file, to which the third release would append text", () => {
  assertEquals(sink("file", { path: "out.parquet" }), 4);
  assertEquals(sink("file", { folder: "out.parquet", format: "parquet" }), 3);
});

Deno.test("pipelineLevel() accepts the options of a backup that are no JSON", () => {
  const connector = { name: "file", options: "{" };
  assertEquals(levelOf({ stages: [{ connector }] }), 2);
  const stages = [{ id: "a", stageType: StageType.Source }];
  const buffer = { name: "jetstream", options: "{" };
  assertEquals(levelOf({ stages, buffer }), 2);
});

Deno.test("pipelineLevel() is 5 for a CSV target without columns", () => {
  const login = { access_key_id: "a", secret_access_key: "b", region: "r" };
  assertEquals(sink("file", { path: "a.csv" }), 5);
  assertEquals(sink("stdout", { format: "csv" }), 5);
  assertEquals(
    sink("s3", { bucket: "abc", prefix: "a/", format: "csv", ...login }),
    5,
  );
  assertEquals(sink("file", { path: "a.csv", columns: ["a"] }), 2);
});

Deno.test("pipelineLevel() is 5 for a condition that reads record.json", () => {
  const levelWith = (expression: string) =>
    planFrom(
      { in: generated, out: "connector: { log: {} }" },
      `{ from_stage: in, to_stage: out, condition: { not: { condition: { expression: '${expression}' } } } }`,
    ).level;
  assertEquals(levelWith("record.json.a > 1"), 5);
  assertEquals(levelWith("has(record.json)"), 5);
  assertEquals(levelWith("[record].all(r, r.json.a)"), 5);
  assertEquals(levelWith("[record].all(r, r.payload.a)"), 2);
  assertEquals(levelWith("record.payload.json.a > 1"), 2);
});

Deno.test("pipelineLevel() counts the type auto in each of its forms", () => {
  const levels = ["auto", { a: "auto" }, { a: { type: "auto" } }, "infer"]
    .map((types) => source("file", { path: "a", types }));
  assertEquals(levels, [5, 5, 5, 4]);
});

Deno.test("pipelineLevel() is 7 with the rate of a stage, and not with that of a function", () => {
  assertEquals(
    levelOf({ stages: [{ stageType: StageType.Sink, rate: 5 }] }),
    7,
  );
  const fetches = { code: "x", hosts: ["a"], rate: 5 };
  assertEquals(levelOf({ stages: [{ function: fetches }] }), 3);
});
