import { assertEquals, assertMatch } from "@std/assert";
import type { FieldViolation } from "../../../../../lib/base/errors.ts";
import {
  bufferUpdateFaults,
  needsEmptyBuffer,
} from "../../../../../lib/pipelines/plan/checks/buffer_checks.ts";
import { Plan, planOf } from "../../../../../lib/pipelines/plan/plan.ts";
import type { PipelineConfig } from "../../../../../proto/messages/router.ts";
import {
  edge,
  pipelineConfig,
  stage,
} from "../../../../fixtures/flow/pipelines.ts";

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

Deno.test("planOf() names the faults of a buffer", () => {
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
      buffered(
        {},
        {
          stages: [source, stage("in.to-buffer", "sink")],
          edges: [edge("in", "in.to-buffer")],
        },
      ),
      /^buffer .*must be unique/,
    ],
    [pipelineConfig({ stages: [source, asStage] }), /must not be a buffer/],
  ];
  for (const [config, pattern] of cases) {
    assertMatch(textOf(planOf(config).faults), pattern);
  }
});

Deno.test("bufferUpdateFaults() allows a new layout only for a drained buffer", () => {
  const faults = (drain: boolean, config: PipelineConfig, held?: string) => {
    const before = planOf(buffered({ drain })), after = planOf(config);
    const found = needsEmptyBuffer(before, after) ? held : undefined;
    return textOf(bufferUpdateFaults(before, after, found));
  };
  const layouts = [
    pipelineConfig(),
    buffered({ partitions: 5 }),
    buffered({ stream: "other" }),
    buffered({ servers: ["127.0.0.1:2"] }),
    buffered({}, { stages: [stage("renamed", "source")] }),
  ];
  for (const after of layouts) {
    assertMatch(faults(false, after), /"drain: true"/);
    assertMatch(faults(true, after, "7 bytes"), /7 bytes/);
    assertEquals(faults(true, after), "");
  }
  const harmless = buffered(
    { partitions: 4, servers: ["127.0.0.1:2", "127.0.0.1:1"] },
    { stages: [stage("in", "source"), stage("added", "source")] },
  );
  assertEquals(faults(false, harmless, "7 bytes"), "");
});

Deno.test("bufferUpdateFaults() refuses to replace a stored buffer that it cannot read", () => {
  const before = new Plan(buffered({ servers: "later", drain: true }));
  const after = planOf(buffered());
  assertEquals(needsEmptyBuffer(before, after), false);
  assertEquals(
    textOf(bufferUpdateFaults(before, after, undefined)),
    "buffer.jetstream.servers must be a list that is not empty",
  );
});
