import { assert, assertEquals } from "@std/assert";
import { assumedKey } from "../../../../lib/core/topology/assumed_key.ts";
import { compilePipeline } from "../../../../lib/core/topology/pipeline.ts";
import { planFrom } from "../../../fixtures/flow/plans.ts";

Deno.test("assumedKey() takes a sink for a writer, and a transform only with replaces_by", () => {
  const { config } = planFrom({
    in: "source: orders",
    reads: "transform: clean",
    writes: "transform: send, replaces_by: json.id",
    out: "sink: store",
  });
  const result = compilePipeline(config);
  assert(result.kind === "valid");
  assertEquals(
    result.pipeline.stages.map((it) =>
      assumedKey(it, config.stages[it.index]!)
    ),
    [
      undefined,
      undefined,
      { parts: ["json.id"], from: "stage" },
      { parts: ["key"], from: "guess", needsKey: true },
    ],
  );
});
