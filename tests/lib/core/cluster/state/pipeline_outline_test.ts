import { assertEquals, assertStrictEquals } from "@std/assert";
import { outlineOf } from "../../../../../lib/core/cluster/state/pipeline_outline.ts";
import { codecOf } from "../../../../../proto/codec.ts";
import {
  type PipelineConfig,
  StageType,
} from "../../../../../proto/messages/router.ts";
import { schema } from "../../../../../proto/schema.ts";
import { orders } from "../../../../fixtures/state/machine.ts";

const codec = codecOf<PipelineConfig>(
  schema.lookupType("conveyor.router.PipelineConfig"),
);

/** Stages with their next stages, in the form "a>b a>c". */
function outline(stages: string, edges: string): string[] {
  const config = codec.encode({
    stages: stages.split(" ").map((id) => ({ id })),
    edges: edges.split(" ").map((edge) => {
      const [fromStage, toStage] = edge.split(">") as [string, string];
      return { fromStage, toStage };
    }),
  });
  return outlineOf({ pipelineId: "p", config }).stages.map(({ id, next }) =>
    `${id}>${next.join(",")}`
  );
}

Deno.test("outlineOf() returns each stage before its next stages", () => {
  assertEquals(outline("d c b a", "a>b a>c b>d c>d"), [
    "a>b,c",
    "b>d",
    "c>d",
    "d>",
  ]);
});

Deno.test("outlineOf() drops edges that lead nowhere, repeat, or close a circle", () => {
  assertEquals(outline("a b", "a>b a>b a>x x>b b>b"), ["a>b", "b>"]);
  assertEquals(outline("a b c", "a>b b>c c>b"), ["a>b", "b>c", "c>"]);
});

Deno.test("outlineOf() returns the fields that the state needs, and reads each configuration once", () => {
  const pipeline = { pipelineId: "p", config: orders };
  const { id, stages } = outlineOf(pipeline);
  assertEquals(id, "p");
  assertEquals(stages[0], {
    id: "in",
    stageType: StageType.Source,
    service: "shop",
    groupId: "",
    labels: {},
    parallelism: 0,
    next: ["mid"],
  });
  assertStrictEquals(outlineOf({ ...pipeline }).stages, stages);
});

Deno.test("outlineOf() has no stages if the configuration is malformed", () => {
  const config = new Uint8Array([0xff]);
  assertEquals(outlineOf({ pipelineId: "p", config }).stages, []);
});
