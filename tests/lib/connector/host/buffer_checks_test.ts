import { assertEquals, assertMatch } from "@std/assert";
import type { FieldViolation } from "../../../../lib/base/errors.ts";
import { bufferUpdateFaults } from "../../../../lib/connector/host/buffer_checks.ts";
import { checkPipeline } from "../../../../lib/connector/host/hosted_config.ts";
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import {
  edge,
  pipelineConfig,
  stage,
} from "../../../fixtures/flow/pipelines.ts";

function buffered(
  more = {},
  parts: Partial<PipelineConfig> = {},
): PipelineConfig {
  const options = JSON.stringify({
    servers: ["127.0.0.1:1"],
    stream: "orders",
    ...more,
  });
  return pipelineConfig({ buffer: { name: "jetstream", options }, ...parts });
}

function textOf(faults: readonly FieldViolation[]): string {
  return faults.map(({ field, description }) => `${field} ${description}`).join(
    "\n",
  );
}

Deno.test("checkPipeline() names the faults of a buffer", () => {
  const source = stage("in", "source");
  const bySource = {
    not: { condition: { expression: 'record.source_id == "a"' } },
  };
  const asStage = stage("out", "sink", {
    serviceSelector: undefined,
    connector: buffered().buffer,
  });
  const cases: [PipelineConfig, RegExp][] = [
    [buffered(), /^$/],
    [buffered({ partition: 2 }), /^buffer.jetstream.partition .*"partitions"/],
    [buffered({ stream: "a.b" }), /^buffer.jetstream.stream .*found "a.b"/],
    [buffered({ token: "a", username: "b" }), /only one of/],
    [
      buffered({}, { buffer: { name: "nats", options: "" } }),
      /is not a buffer/,
    ],
    [
      buffered({}, { edges: [edge("in", "out", bySource)] }),
      /^edges\[0\].condition .*id_metadata/,
    ],
    [
      buffered({}, {
        stages: [source, stage("in.to-buffer", "sink")],
        edges: [edge("in", "in.to-buffer")],
      }),
      /^buffer .*must be unique/,
    ],
    [pipelineConfig({ stages: [source, asStage] }), /must not be a buffer/],
  ];
  for (const [config, pattern] of cases) {
    assertMatch(textOf(checkPipeline(config).faults), pattern);
  }
});

Deno.test("bufferUpdateFaults() allows a new layout only for a drained buffer", async () => {
  const faults = async (
    drain: boolean,
    after: PipelineConfig,
    ...held: string[]
  ) =>
    textOf(
      await bufferUpdateFaults(buffered({ drain }), after, () =>
        Promise.resolve(held)),
    );
  const layouts = [
    pipelineConfig(),
    buffered({ partitions: 5 }),
    buffered({ stream: "other" }),
    buffered({ servers: ["127.0.0.1:2"] }),
    buffered({}, { stages: [stage("renamed", "source")] }),
  ];
  for (const after of layouts) {
    assertMatch(await faults(false, after), /"drain: true"/);
    assertMatch(await faults(true, after, "7 bytes"), /7 bytes/);
    assertEquals(await faults(true, after), "");
  }
  const harmless = buffered(
    { partitions: 4, servers: ["127.0.0.1:2", "127.0.0.1:1"] },
    { stages: [stage("in", "source"), stage("added", "source")] },
  );
  assertEquals(await faults(false, harmless, "7 bytes"), "");
});
