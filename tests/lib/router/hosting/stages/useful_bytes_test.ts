import { assertEquals } from "@std/assert";
import { readPipelines } from "../../../../../lib/pipelines/files/pipeline_file.ts";
import {
  usefulBytes,
  usefulRecords,
} from "../../../../../lib/router/hosting/stages/useful_bytes.ts";

function pipelineWith(sink: string) {
  const [{ plan } = {}] = readPipelines(
    "orders.yaml",
    `
id: orders
stages:
  - { id: in, connector: generate }
  - { id: keep, function: "export default (record) => record" }
  - { id: out, ${sink} }
edges: [in -> keep -> out]`,
  );
  return plan!.pipeline!;
}

const mibFor = (sink: string) => usefulBytes(pipelineWith(sink)) / 2 ** 20;

Deno.test("usefulBytes() counts two batches for each lane, unless a stage can keep records", () => {
  assertEquals(mibFor("connector: log"), 4);
  assertEquals(mibFor("connector: log, parallelism: 4"), 10);
  assertEquals(mibFor("connector: { file: { folder: out } }"), Infinity);
  assertEquals(mibFor("connector: log, batch: { max_bytes: 4194304 }"), 6);
  assertEquals(mibFor("sink: archive"), Infinity);
});

Deno.test("usefulRecords() widens a window that has no room for two batches", () => {
  const records = (count: number) =>
    usefulRecords(pipelineWith(
      `connector: log, batch: { max_records: ${count} }`,
    ));
  assertEquals([records(10_000), records(20_000)], [0, 40_000]);
});
