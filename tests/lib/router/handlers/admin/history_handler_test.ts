import { assertEquals, assertStringIncludes } from "@std/assert";
import { AdminClient } from "../../../../../lib/pipelines/apply/admin_client.ts";
import { BackupClient } from "../../../../../clients/backup_client.ts";
import { HistoryClient } from "../../../../../clients/history_client.ts";
import { Code } from "../../../../../lib/base/errors.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { pipelineConfig } from "../../../../fixtures/flow/pipelines.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

function clientsOf(cluster: StateCluster, id = 1) {
  const { calls } = cluster.node(id);
  return {
    admin: new AdminClient(calls),
    history: new HistoryClient(calls),
    backups: new BackupClient(calls),
  };
}

Deno.test("a rollback brings back the previous version, a named one, and a deleted pipeline", async () => {
  await using cluster = await StateCluster.start(1);
  const { admin, history } = clientsOf(cluster);
  const back = async (version: bigint) => {
    await history.restore("orders", await history.version("orders", version));
    return (await admin.getPipeline("orders"))!.config.name;
  };
  await rejection(history.changes("orders"), Code.NotFound);
  await admin.putPipeline(pipelineConfig({ name: "one" }));
  const none = await rejection(back(0n), Code.NotFound);
  assertStringIncludes(none.message, "its history has none");
  await admin.putPipeline(pipelineConfig({ name: "two" }));
  await admin.putPipeline(pipelineConfig({ name: "three" }));
  assertEquals([await back(0n), await back(1n)], ["two", "one"]);
  const unknown = await rejection(back(9n), Code.NotFound);
  assertStringIncludes(unknown.message, "its history has 4, 3, 2, 1;");
  await admin.deletePipeline("orders", true);
  assertEquals(await back(0n), "one");
  const [last] = await history.changes("orders");
  assertEquals([last!.kind, last!.restoredVersion], ["created", 5n]);
});

Deno.test("a rollback does not stop a pipeline that was enabled after its creation", async () => {
  await using cluster = await StateCluster.start(1);
  const { admin, history } = clientsOf(cluster);
  await admin.putPipeline(pipelineConfig({ name: "one", enabled: false }));
  await admin.enablePipeline("orders");
  await admin.putPipeline(pipelineConfig({ name: "two", enabled: true }));
  await history.restore("orders", await history.version("orders", 0n));
  const { name, enabled } = (await admin.getPipeline("orders"))!.config;
  assertEquals([name, enabled], ["one", true]);
});

Deno.test("a restore names the pipelines that it removes, and brings back the history of its backup", async () => {
  await using cluster = await StateCluster.start(1);
  const { admin, history, backups } = clientsOf(cluster);
  await admin.putPipeline(pipelineConfig({ name: "one" }));
  await admin.putPipeline(pipelineConfig({ name: "two" }));
  await backups.create("a");
  await admin.putPipeline(pipelineConfig({ name: "three" }));
  await admin.putPipeline(pipelineConfig({ id: "late" }));
  assertEquals((await backups.validate("a")).removedPipelines, ["late"]);
  assertEquals((await backups.restore("a")).removedPipelines, ["late"]);
  assertEquals((await history.version("orders", 0n)).config!.name, "one");
});

Deno.test("a request that is repeated with another author is carried out once", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const create = { pipelineId: "p", config: Uint8Array.of(1) };
  for (const author of ["10.0.0.7", "127.0.0.1", ""]) {
    const command = { createPipeline: { ...create, author } };
    await replicated.change("create", command, undefined, new Uint8Array(16));
  }
  assertEquals(replicated.state.history.size, 1);
});
