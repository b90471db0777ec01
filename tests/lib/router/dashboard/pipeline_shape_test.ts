import { assert, assertEquals } from "@std/assert";
import { drawnEdgesMax } from "../../../../lib/router/dashboard/graph_layout.ts";
import { shapeOf } from "../../../../lib/router/dashboard/pipeline_shape.ts";
import { codecOf, type MessageInit } from "../../../../proto/codec.ts";
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import { schema } from "../../../../proto/schema.ts";
import { edge, pipelineConfig } from "../../../fixtures/flow/pipelines.ts";

const codec = codecOf<PipelineConfig>(
  schema.lookupType("conveyor.router.PipelineConfig"),
);

function shape(config: MessageInit<PipelineConfig>) {
  return shapeOf({
    pipelineId: "p",
    config: codec.encode(config),
    enabled: true,
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
  }, false);
}

Deno.test("shapeOf() names connectors and functions, without their options and code", async () => {
  const options = '{"password":"secret"}';
  const found = await shape({
    buffer: { name: "nats", options },
    stages: [
      { id: "__proto__", connector: { name: "kafka", options } },
      {
        id: "constructor",
        function: { code: "secret" },
        config: { a: "secret" },
      },
      { id: "out", connector: { name: "postgres", options } },
    ],
    edges: [edge("__proto__", "constructor"), edge("constructor", "out")],
  });
  assertEquals(found.stages.map(({ type, worker }) => `${type}: ${worker}`), [
    "source: kafka connector",
    "transform: function",
    "sink: postgres connector",
  ]);
  assert(!JSON.stringify(found).includes("secret"));
  const [a, b, c] = found.layout!.boxes.map(({ x }) => x);
  assert(a! < b! && b! < c!);
});

Deno.test("shapeOf() lists the stages of a pipeline that is too large to draw", async () => {
  const stages = Array.from(
    { length: drawnEdgesMax + 2 },
    (_, n) => ({ id: `${n}` }),
  );
  const found = await shape({
    stages,
    edges: stages.slice(1).map(({ id }) => edge("0", id)),
  });
  assertEquals([found.stages.length, found.layout], [stages.length, undefined]);
});

Deno.test("shapeOf() draws the stages of a buffer between a source and its targets", async () => {
  const { stages, layout } = await shape(
    pipelineConfig({ buffer: { name: "jetstream", options: "" } }),
  );
  assertEquals(stages.map(({ id }) => id), [
    "in",
    "in.to-buffer",
    "in.from-buffer",
    "out",
  ]);
  assert(
    layout!.boxes.every(({ x }, at, all) => at === 0 || all[at - 1]!.x < x),
  );
});

Deno.test("shapeOf() draws a long pipeline downwards", async () => {
  const stages = Array.from({ length: 7 }, (_, n) => ({ id: `${n}` }));
  const edges = stages.slice(1).map(({ id }, n) => edge(`${n}`, id));
  const { layout } = await shape({ stages, edges });
  assertEquals(new Set(layout!.boxes.map(({ x }) => x)).size, 1);
});
