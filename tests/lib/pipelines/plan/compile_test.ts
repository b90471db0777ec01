import { assertEquals, assertFalse, assertThrows } from "@std/assert";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";
import { runnable } from "../../../../lib/pipelines/plan/compile.ts";
import { Plan } from "../../../../lib/pipelines/plan/plan.ts";
import type { BatchSettings } from "../../../../lib/core/topology/types.ts";
import { pipelineConfig, stage } from "../../../fixtures/flow/pipelines.ts";

function batchOf(sink: string): BatchSettings {
  const [{ plan } = {}] = readPipelines(
    "orders.yaml",
    `{ id: orders, stages: [{ id: in, source: in }, { id: out, ${sink} }], edges: [in -> out] }`,
  );
  return plan!.pipeline!.stages[1]!.batch;
}

Deno.test("compileWithFacts() lets a sink that makes files collect, unless its stage sets a linger", () => {
  const folder = "connector: { file: { folder: out } }";
  const cases: [sink: string, recordsDue: number, lingerMs: number][] = [
    [folder, 10_000, 1_000],
    [`${folder}, batch: { max_records: 20 }`, 20, 1_000],
    [`${folder}, batch: { linger: 0ms }`, 500, 0],
    ["connector: { file: { path: out.jsonl } }", 500, 0],
    ["connector: { sqlite: { path: a, table: a } }", 10_000, 0],
    [
      "connector: { sqlite: { path: a, table: a } }, queue_records: 600",
      600,
      0,
    ],
    ["connector: log, batch: { linger: 30ms }", 500, 30],
  ];
  for (const [sink, ...expected] of cases) {
    const { recordsDue, lingerMs } = batchOf(sink);
    assertEquals([recordsDue, lingerMs], expected, sink);
  }
});

Deno.test("compileWithFacts() refuses a queue that is smaller than the connector's batch", () => {
  assertThrows(
    () => batchOf("connector: { file: { folder: out } }, queue_records: 1000"),
    Error,
    "queue_records must be at least the 10000 records of a batch",
  );
});

Deno.test("runnable() refuses a stored pipeline whose unreadable sink may be a mirror, without its values", () => {
  const kindWith = (name: string) => {
    const connector = { name, options: '{"path":1234}' };
    const out = stage("out", "sink", { serviceSelector: undefined, connector });
    const stages = [stage("in", "source"), out];
    const result = runnable(new Plan(pipelineConfig({ stages })));
    assertFalse(
      result.kind === "invalid" && /1234/.test(JSON.stringify(result)),
    );
    return result.kind;
  };
  assertEquals([kindWith("sqlite"), kindWith("log")], ["invalid", "valid"]);
});
