import { assertEquals } from "@std/assert";
import { longForm } from "../../../../lib/core/topology/long_form.ts";
import { StageType } from "../../../../proto/messages/router.ts";
import {
  decodedConfig,
  edge,
  stage,
} from "../../../fixtures/flow/pipelines.ts";

Deno.test("longForm() writes out chains and kinds, and leaves the long form as it is", () => {
  const long = decodedConfig({
    stages: [
      stage("a", "source"),
      stage("b", "lookup"),
      stage("c", "transform"),
      stage("d", "sink"),
    ],
    edges: [
      edge("a", "b"),
      edge("b", "c"),
      edge("c", "d"),
      edge("x -> y", "d"),
    ],
  });
  const { config, faults, writtenAt } = longForm(decodedConfig({
    stages: [
      { id: "a", source: "a" },
      { id: "b", lookupService: "b" },
      { id: "c", transform: "c" },
      { id: "d", sink: "d" },
    ],
    edges: [{ fromStage: "a -> b->c -> d" }, edge("x -> y", "d")],
  }));
  assertEquals([config, faults], [long, []]);
  assertEquals(longForm(long).config, long);
  assertEquals(
    [2, 3].map((at) =>
      writtenAt({ field: `edges[${at}].to_stage`, description: "" }).field
    ),
    ["edges[0]", "edges[1].to_stage"],
  );
});

Deno.test("longForm() takes a connector for a sink if an edge leads to it", () => {
  const { config } = longForm(decodedConfig({
    stages: [
      { id: "a", connector: {} },
      { id: "b", function: {} },
      { id: "c", connector: {} },
    ],
    edges: [{ fromStage: "a -> b -> c" }],
  }));
  assertEquals(config.stages.map(({ stageType }) => stageType), [
    StageType.Source,
    StageType.Transform,
    StageType.Sink,
  ]);
});

Deno.test("longForm() refuses a stage with both forms", () => {
  const { faults } = longForm(
    decodedConfig({ stages: [{ ...stage("a", "source"), sink: "b" }] }),
  );
  assertEquals(faults.map(({ field }) => field), ["stages[0]"]);
});

Deno.test("longForm() counts an identical edge once, and keeps one with another condition", () => {
  const paid = edge("price", "mail", { recordType: "paid" });
  const { config, writtenAt } = longForm(decodedConfig({
    edges: [
      { fromStage: "in -> price -> store" },
      { fromStage: "in -> price -> mail" },
      paid,
      paid,
    ],
  }));
  assertEquals(
    config.edges.map(({ fromStage, toStage }) => `${fromStage} ${toStage}`),
    ["in price", "price store", "price mail", "price mail"],
  );
  const { field } = writtenAt({ field: "edges[2]", description: "" });
  assertEquals(field, "edges[1]");
});
