import { assert, assertEquals } from "@std/assert";
import {
  configForPods,
  hasRouterWork,
} from "../../../../lib/pipelines/plan/pod_stages.ts";
import { compilePipeline } from "../../../../lib/core/topology/pipeline.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import {
  type PipelineConfig,
  type Stage,
  StageType,
} from "../../../../proto/messages/router.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";

const connector = { name: "http", options: '{"token":"SECRET"}' };
const inPod = { serviceSelector: { serviceName: "any" } };
const types = [StageType.Source, StageType.Transform, StageType.Sink];

function lineOf(
  stages: readonly MessageInit<Stage>[],
  more: MessageInit<PipelineConfig> = {},
): PipelineConfig {
  return configCodec.decode(configCodec.encode({
    id: "line",
    stages: types.map((stageType, at) => ({
      id: `s${at}`,
      stageType,
      ...stages[at] ?? inPod,
    })),
    edges: [
      { fromStage: "s0", toStage: "s1" },
      { fromStage: "s1", toStage: "s2" },
    ],
    ...more,
  }));
}

const ofRouters = [
  lineOf([inPod, inPod, { connector }]),
  lineOf([inPod, { function: { code: "SECRET", secrets: { a: "SECRET" } } }]),
  lineOf([inPod, { address: { url: "http://127.0.0.1:1", token: "SECRET" } }]),
  lineOf([inPod, {
    ...inPod,
    autoParallelism: true,
    config: { key: "${env:SECRET}" },
    resolvesConfig: true,
  }]),
  lineOf([], { buffer: connector }),
  lineOf([], { deadLetter: { connector } }),
];

Deno.test("hasRouterWork() is true for all that only a router runs, except for another source", () => {
  assert(ofRouters.every(hasRouterWork));
  assert(!hasRouterWork(lineOf([])));
  assert(!hasRouterWork(lineOf([{ connector }])));
});

Deno.test("configForPods() leaves a valid pipeline without secrets", () => {
  for (const config of ofRouters.map(configForPods)) {
    assert(
      !new TextDecoder().decode(configCodec.encode(config)).includes("SECRET"),
    );
    assertEquals(compilePipeline(config, true).kind, "valid");
    assert(hasRouterWork(config));
  }
  assertEquals(configForPods(lineOf([])), lineOf([]));
});
