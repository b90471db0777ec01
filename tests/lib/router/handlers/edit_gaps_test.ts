/** The gap of an edit is stored with the edit, and only then. */
import { assertEquals, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { gapMetric } from "../../../../lib/router/hosting/stages/open_gaps.ts";
import { adminService } from "../../../../proto/services.ts";
import { changes, planWith } from "../../../fixtures/flow/edits.ts";
import { configCodec } from "../../../fixtures/flow/pipelines.ts";
import { generated } from "../../../fixtures/flow/plans.ts";
import { StateCluster } from "../../../fixtures/state/state_cluster.ts";

/** Stores a source whose server these routers may not dial. Returns the edit that removes it. */
async function removalIn(cluster: StateCluster) {
  const config = { ...planWith({ in: changes }).config, enabled: true };
  await cluster.node(1).replicated.change("create", {
    createPipeline: {
      pipelineId: "p",
      config: configCodec.encode(config),
      enabled: true,
    },
  });
  return (nodeId: number, expectedVersion = 0n) =>
    cluster.node(nodeId).calls.unary(adminService.methods.updatePipeline, {
      pipelineId: "p",
      config: planWith({ other: generated }).config,
      expectedVersion,
    });
}

async function assertGaps(cluster: StateCluster, counts: number[]) {
  for (const id of cluster.ids) {
    const state = await cluster.node(id).replicated.upToDate();
    assertEquals(gapMetric(state).samples.map(({ value }) => value), counts);
  }
}

Deno.test("an edit has its gap although its router never hears that it was stored", async () => {
  await using cluster = await StateCluster.start(1);
  const remove = await removalIn(cluster), { replicated } = cluster.node(1);
  assertEquals((await remove(1, 9n)).message.success, false);
  await assertGaps(cluster, []);
  const change = replicated.change.bind(replicated);
  replicated.change = async (...request) => {
    await change(...request);
    throw new ConveyorError(Code.Unavailable, "the answer is lost");
  };
  await assertRejects(() => remove(1), Error, "the answer is lost");
  await assertGaps(cluster, [1]);
});

Deno.test("the same edit at two routers makes one gap", async () => {
  await using cluster = await StateCluster.start(3);
  const remove = await removalIn(cluster);
  await Promise.all([remove(1), remove(2)]);
  await assertGaps(cluster, [1]);
});
