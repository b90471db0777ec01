import { assertEquals } from "@std/assert";
import { readPipelines } from "../../../../clients/ctl/pipeline_file/pipeline_file.ts";
import { runnableConfig } from "../../../../lib/connector/host/hosted_config.ts";
import type { BatchSettings } from "../../../../lib/records/pipeline/types.ts";
import { validPipeline } from "../../../fixtures/flow/pipelines.ts";

function batchOf(sink: string): BatchSettings {
  const [{ config } = {}] = readPipelines(
    "orders.yaml",
    `{ id: orders, stages: [{ id: in, source: in }, { id: out, ${sink} }], edges: [in -> out] }`,
  );
  return validPipeline(runnableConfig(config!)).stages[1]!.batch;
}

Deno.test("runnableConfig() lets a sink that makes files collect, unless its stage sets a linger", () => {
  const folder = "connector: { file: { folder: out } }";
  const cases: [sink: string, recordsDue: number, lingerMs: number][] = [
    [folder, 10_000, 1_000],
    [`${folder}, batch: { max_records: 20 }`, 20, 1_000],
    [`${folder}, batch: { linger: 0ms }`, 500, 0],
    ["connector: { file: { path: out.jsonl } }", 500, 0],
    ["connector: log, batch: { linger: 30ms }", 500, 30],
  ];
  for (const [sink, ...expected] of cases) {
    const { recordsDue, lingerMs } = batchOf(sink);
    assertEquals([recordsDue, lingerMs], expected, sink);
  }
});
