/** A cluster with a router of level 2 must not store a pipeline that this router cannot run. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { BackupClient } from "../../../../clients/backup_client.ts";
import { StageType } from "../../../../proto/messages/router.ts";
import { adminService } from "../../../../proto/services.ts";
import { configCodec } from "../../../fixtures/flow/pipelines.ts";
import { StateCluster } from "../../../fixtures/state/state_cluster.ts";

const { createPipeline, updatePipeline } = adminService.methods;
const refusal = /node 3 must be updated/;

function printing(format: string): Parameters<typeof configCodec.encode>[0] {
  const options = JSON.stringify({ format, columns: ["n"] });
  return {
    id: "ticks",
    stages: [
      {
        id: "in",
        stageType: StageType.Source,
        connector: { name: "generate" },
      },
      {
        id: "out",
        stageType: StageType.Sink,
        connector: { name: "stdout", options },
      },
    ],
    edges: [{ fromStage: "in", toStage: "out" }],
  };
}

Deno.test("a cluster refuses a later value of an option in a new pipeline, an update and a rollback", async () => {
  await using cluster = await StateCluster.start(3, {}, [3, 3, 2]);
  const { calls } = cluster.node(1);
  const create = async (format: string) =>
    (await calls.unary(createPipeline, { config: printing(format) })).message;
  assertMatch((await create("tsv")).error, refusal);
  assertEquals((await create("csv")).error, "");
  for (const restoredVersion of [0n, 1n]) {
    const request = {
      pipelineId: "ticks",
      config: printing("tsv"),
      restoredVersion,
    };
    assertMatch(
      (await calls.unary(updatePipeline, request)).message.error,
      refusal,
    );
  }
});

Deno.test("a cluster refuses a rename until each member knows it", async () => {
  await using cluster = await StateCluster.start(3, {}, [7, 7, 6]);
  const { calls } = cluster.node(1);
  await calls.unary(createPipeline, { config: printing("csv") });
  const config = { ...printing("csv"), id: "beats", was: "ticks" };
  const answer = await calls.unary(updatePipeline, {
    pipelineId: "ticks",
    config,
  });
  assertMatch(answer.message.error, refusal);
});

Deno.test("a cluster refuses a backup without a history whose pipeline has a later value of an option", async () => {
  await using from = await StateCluster.start(1);
  await using to = await StateCluster.start(3, {}, [3, 3, 2]);
  const { calls, replicated } = from.node(1);
  const source = new BackupClient(calls);
  const target = new BackupClient(to.node(1).calls);
  async function backupWith(format: string): Promise<string> {
    const pipeline = {
      pipelineId: format,
      config: configCodec.encode(printing(format)),
    };
    // Without an author, the change leaves no history, which would need level 3 by itself.
    await replicated.change("create", { createPipeline: pipeline });
    await source.create(format);
    return await target.upload(source.download(format));
  }
  await target.restore(await backupWith("csv"));
  const later = await backupWith("tsv");
  await assertRejects(
    () => target.restore(later),
    Error,
    "node 3 must be updated",
  );
  assertEquals(to.node(1).replicated.state.pipelines.size, 1);
});
