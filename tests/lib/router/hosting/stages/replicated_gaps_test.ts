import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { numbers } from "../../../../../lib/core/monitoring/exposition.ts";
import {
  gapKey,
} from "../../../../../lib/router/hosting/stages/gap_checkpoints.ts";
import { gapMetric } from "../../../../../lib/router/hosting/stages/open_gaps.ts";
import { ReplicatedGaps } from "../../../../../lib/router/hosting/stages/replicated_gaps.ts";
import {
  adminService,
  checkpointService,
  sourceAdminService,
} from "../../../../../proto/services.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { pipelineConfig } from "../../../../fixtures/flow/pipelines.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

const { methods } = adminService;
const { acceptGaps } = sourceAdminService.methods;
const pipelineId = "orders";
const stage = { pipelineId, stageId: "in", options: "{}" };
const gapOf = (id: string) =>
  ({ id, what: `Loss ${id}`, wayOut: "Copy it", onGap: "stop" }) as const;

Deno.test("A gap that one router has found is shown and accepted on another", async () => {
  await using cluster = await StateCluster.start(3);
  const { calls, replicated } = cluster.node(2);
  const finder = new ReplicatedGaps(cluster.node(1).replicated);
  const status = async () =>
    (await calls.unary(methods.getPipeline, { pipelineId })).message.status!
      .gaps;
  const create = () =>
    calls.unary(methods.createPipeline, { config: pipelineConfig() });
  await create();
  await Promise.all([0, 7].map((at) => finder.keep(stage, at, gapOf("a"))));
  await finder.keep(stage, 7, gapOf("a"));
  assertMatch((await status()).in!.summary, /^2 gaps.*Loss a\. Copy it\./);
  assertEquals(
    [...numbers([() => [gapMetric(replicated.state)]]).values()],
    [2],
  );

  const { signal } = new AbortController();
  const waiting = new ReplicatedGaps(replicated).pass(stage, 7, signal);
  await finder.pass(stage, 1, signal);
  await rejection(
    calls.unary(acceptGaps, { pipelineId, stageId: "other" }),
    Code.InvalidArgument,
  );
  assertEquals((await status()).in!.count, 2n);
  await calls.unary(acceptGaps, { pipelineId });
  await waiting;
  await finder.keep(stage, 7, gapOf("a"));
  assertEquals(await status(), {});
  await finder.keep(stage, 7, gapOf("b"));
  assertEquals((await status()).in!.latest.map(({ what }) => what), ["Loss b"]);

  await rejection(
    calls.unary(checkpointService.methods.saveCheckpoint, {
      serviceId: gapKey(stage, 7),
    }),
    Code.InvalidArgument,
  );
  await calls.unary(methods.deletePipeline, { pipelineId, force: true });
  assertEquals(
    replicated.state.checkpoints.under("conveyor/gaps/").map(({ data }) =>
      data.length
    ),
    [0, 0, 0],
  );
  await create();
  assertEquals(await status(), {});
});
