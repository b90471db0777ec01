import { assert } from "@std/assert";
import { changesOnlyPolicies } from "../../../../lib/core/topology/failure_policies.ts";
import { placedPipeline } from "../../../../lib/core/topology/placed_pipeline.ts";
import type { CompiledPipeline } from "../../../../lib/core/topology/types.ts";
import { retries, straight } from "../../../fixtures/flow/flow_pipelines.ts";
import { edge } from "../../../fixtures/flow/pipelines.ts";

const policy = retries(9, 10);

function relayed(pipeline: CompiledPipeline): CompiledPipeline {
  return placedPipeline(pipeline, ({ id }) => id === "archive");
}

Deno.test("changesOnlyPolicies() is true for a policy, also if its stage is relayed", () => {
  const deadLetter = { sinkService: "", maxRecords: 5n };
  assert(changesOnlyPolicies(straight(), straight({}, { deadLetter })));
  assert(changesOnlyPolicies(relayed(straight()), relayed(straight(policy))));
});

Deno.test("changesOnlyPolicies() is false without a new policy, or if an option or a condition changes too", () => {
  const edges = [edge("orders", "archive", { recordType: "paid" })];
  const edited = [
    straight(),
    straight({ ...policy, parallelism: 2 }),
    straight(policy, { edges }),
  ];
  for (const after of edited) assert(!changesOnlyPolicies(straight(), after));
});
