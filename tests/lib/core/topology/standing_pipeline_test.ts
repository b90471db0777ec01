/**
 * Goal: new pipelines with a certain mistake are refused, but stored pipelines with that mistake
 * stay valid, and their records wait. Method: each such mistake, compiled as a new and as a stored pipeline.
 */
import { assertEquals } from "@std/assert";
import { compilePipeline } from "../../../../lib/core/topology/pipeline.ts";
import type { Condition } from "../../../../proto/messages/router.ts";
import {
  edge,
  pipelineConfig,
  stage,
} from "../../../fixtures/flow/pipelines.ts";

const onEdge = (condition: Condition) => ({
  edges: [edge("in", "out", condition)],
});

for (
  const [name, parts, field] of [
    [
      "re: in a record type",
      onEdge({ recordType: "re:^order" }),
      "edges[0].condition.record_type",
    ],
    [
      "an integer of more than 64 bits",
      onEdge({ expression: "record.payload.id == 99999999999999999999" }),
      "edges[0].condition.expression",
    ],
  ] as const
) {
  Deno.test(`compilePipeline() refuses a new pipeline with ${name}, and holds the records of a stored one`, () => {
    const config = pipelineConfig(
      {
        stages: [stage("in", "source"), stage("out", "sink")],
        ...parts,
      } as Parameters<typeof pipelineConfig>[0],
    );
    const fresh = compilePipeline(config);
    assertEquals(fresh.kind === "invalid" && fresh.faults[0]!.field, field);
    const { pipeline } = compilePipeline(config, true);
    assertEquals(pipeline.sources[0].awaitsEdit, true);
  });
}
