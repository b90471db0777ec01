import { assertEquals } from "@std/assert";
import { withBufferStages } from "../../../../lib/core/topology/buffer_stages.ts";
import {
  edge,
  pipelineConfig,
  rule,
  stage,
  validPipeline,
} from "../../../fixtures/flow/pipelines.ts";

Deno.test("withBufferStages() moves the edges and rules of each source behind the buffer", () => {
  const paid = { recordType: "paid" };
  const config = withBufferStages(pipelineConfig({
    buffer: { name: "jetstream", options: "{}" },
    stages: [
      stage("a", "source", { routingRules: [rule(1, ["out"], paid)] }),
      stage("b", "source"),
      stage("out", "sink"),
    ],
    edges: [edge("a", "out"), edge("b", "out", paid)],
  }));
  assertEquals(
    validPipeline(config).stages.map(({ id, kind, routes }) =>
      `${id} ${kind} ${routes.kind}`
    ),
    [
      "a source fixed",
      "a.to-buffer sink fixed",
      "a.from-buffer source rules",
      "b source fixed",
      "b.to-buffer sink fixed",
      "b.from-buffer source edges",
      "out sink fixed",
    ],
  );
  assertEquals(
    config.edges.map(({ fromStage, toStage }) => `${fromStage} ${toStage}`),
    [
      "a.from-buffer out",
      "b.from-buffer out",
      "a a.to-buffer",
      "b b.to-buffer",
    ],
  );
  assertEquals(withBufferStages(config), config);
});
