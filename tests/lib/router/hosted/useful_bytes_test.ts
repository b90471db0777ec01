import { assertEquals } from "@std/assert";
import { readPipelines } from "../../../../clients/ctl/pipeline_file.ts";
import { runnableConfig } from "../../../../lib/connector/host/hosted_config.ts";
import { usefulBytes } from "../../../../lib/router/hosted/useful_bytes.ts";
import { validPipeline } from "../../../fixtures/pipelines.ts";

function mibFor(sink: string): number {
  const [{ config } = {}] = readPipelines(
    "orders.yaml",
    `
id: orders
stages:
  - { id: in, connector: generate }
  - { id: keep, function: "export default (record) => record" }
  - { id: out, ${sink} }
edges: [in -> keep -> out]`,
  );
  return usefulBytes(validPipeline(runnableConfig(config!))) / 2 ** 20;
}

Deno.test("usefulBytes() counts two batches for each lane, unless a stage can keep records", () => {
  assertEquals(mibFor("connector: log"), 4);
  assertEquals(mibFor("connector: log, parallelism: 4"), 10);
  assertEquals(mibFor("connector: { file: { folder: out } }"), Infinity);
  assertEquals(mibFor("sink: archive"), Infinity);
});
