/** A cluster must not store a pipeline that one of its routers cannot run. The level above the floor is invented. */
import { assertEquals, assertRejects } from "@std/assert";
import { oldestLevel } from "../../../../../lib/core/cluster/state/command_levels.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

const next = oldestLevel + 1;

Deno.test("a cluster refuses a later setting in a new pipeline, an update and a restore", async () => {
  await using cluster = await StateCluster.start(3, {}, [
    next,
    next,
    oldestLevel,
  ]);
  const { replicated } = cluster.node(1);
  const config = Uint8Array.of(1);
  await replicated.change("create", {
    createPipeline: { pipelineId: "a", config, leastLevel: oldestLevel },
  });
  for (
    const command of [
      { createPipeline: { pipelineId: "b", config, leastLevel: next } },
      { updatePipeline: { pipelineId: "a", config, leastLevel: next } },
      { beginRestore: { restoreId: "r", level: next } },
    ]
  ) {
    await assertRejects(
      () => replicated.change("change", command),
      Error,
      "node 3 must be updated",
    );
  }
  assertEquals(replicated.state.pipelines.size, 1);
});
