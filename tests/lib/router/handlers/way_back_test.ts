import { assertEquals, assertMatch } from "@std/assert";
import { wayBackText } from "../../../../lib/command/cluster/cluster.ts";
import { wayBack } from "../../../../lib/router/handlers/way_back.ts";
import { adminService } from "../../../../proto/services.ts";
import { pipelineConfig, stage } from "../../../fixtures/flow/pipelines.ts";
import { StateCluster } from "../../../fixtures/state/state_cluster.ts";

const { createPipeline, updatePipeline } = adminService.methods;

Deno.test("wayBack() ends for good with the first setting that the release lacks", async () => {
  await using cluster = await StateCluster.start(1);
  const { calls } = cluster.node(1);
  // The sixth release lacks the rate of a stage.
  const answer = () =>
    wayBack(cluster.node(1).replicated, { commit: "4a8bf918", level: 6 });
  const config = pipelineConfig(), pipelineId = "orders";
  await calls.unary(createPipeline, { config });
  assertEquals(answer(), { release: "4a8bf918", possible: true, reason: "" });

  const stages = [stage("in", "source"), { ...stage("out", "sink"), rate: 5 }];
  await calls.unary(updatePipeline, {
    pipelineId,
    config: { ...config, stages },
  });
  assertEquals(
    wayBackText(answer()),
    'Going back to release 4a8bf918 needs a backup from before the upgrade: that release lacks a setting of pipeline "orders"',
  );
  assertEquals(wayBack(cluster.node(1).replicated).possible, true);

  await calls.unary(updatePipeline, { pipelineId, config });
  await cluster.crash(1);
  await cluster.boot(1);
  await cluster.node(1).replicated.upToDate();
  assertMatch(
    wayBackText(answer()),
    /needs a backup .* has since been removed. .* a fresh backup/,
  );
});
