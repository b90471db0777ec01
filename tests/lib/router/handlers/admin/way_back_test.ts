import { assertEquals, assertMatch } from "@std/assert";
import { wayBackText } from "../../../../../lib/cli/commands/cluster/cluster.ts";
import {
  oldestLevel,
  previousRelease,
} from "../../../../../lib/core/cluster/state/command_levels.ts";
import { wayBack } from "../../../../../lib/router/handlers/admin/way_back.ts";
import { adminService } from "../../../../../proto/services.ts";
import { pipelineConfig } from "../../../../fixtures/flow/pipelines.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

const { createPipeline } = adminService.methods;

Deno.test("wayBack() names a pipeline with a setting that the release lacks", async () => {
  await using cluster = await StateCluster.start(1);
  const { calls, replicated } = cluster.node(1);
  await calls.unary(createPipeline, { config: pipelineConfig() });
  assertEquals(wayBack(replicated), {
    release: previousRelease.commit,
    possible: true,
    reason: "",
  });
  assertEquals(
    wayBackText(wayBack(replicated)),
    "Version 0.3.0 can run this cluster too",
  );
  assertEquals(
    wayBackText(wayBack(replicated, { commit: "abc", level: oldestLevel - 1 })),
    'Release abc cannot run this cluster: that release lacks a setting of pipeline "orders"',
  );
});

Deno.test("wayBack() ends for good with the first entry above the level of the release", async () => {
  const leastLevel = oldestLevel + 1, pipelineId = "orders";
  await using cluster = await StateCluster.start(1, {}, [leastLevel]);
  const { calls, replicated } = cluster.node(1);
  await calls.unary(createPipeline, { config: pipelineConfig() });
  assertEquals(wayBack(replicated).possible, true);
  const { config } = replicated.state.pipelines.get(pipelineId)!;
  await replicated.change("update", {
    updatePipeline: { pipelineId, config, leastLevel },
  });
  await cluster.crash(1);
  await cluster.boot(1);
  await cluster.node(1).replicated.upToDate();
  assertMatch(
    wayBackText(wayBack(cluster.node(1).replicated)),
    /^Version 0\.3\.0 cannot run .* has since been removed. .* a fresh backup/,
  );
});
