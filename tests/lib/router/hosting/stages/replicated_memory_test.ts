import { assertEquals } from "@std/assert";
import { History } from "../../../../../lib/connectors/shared/mirror/history.ts";
import {
  Descriptions,
  type Entry,
} from "../../../../../lib/connectors/shared/mirror/migrations/descriptions.ts";
import { workDoneIn } from "../../../../../lib/connectors/shared/mirror/verify/remembered.ts";
import { gapKey } from "../../../../../lib/router/hosting/stages/gap_checkpoints.ts";
import { ReplicatedMemory } from "../../../../../lib/router/hosting/stages/replicated_memory.ts";
import { adminService } from "../../../../../proto/services.ts";
import { stageOf } from "../../../../fixtures/drivers/direct_stage.ts";
import { pipelineConfig } from "../../../../fixtures/flow/pipelines.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

const { createPipeline, deletePipeline } = adminService.methods;
const pipelineId = "orders";
const stage = { pipelineId, stageId: "in" };

function memoryOf(
  cluster: StateCluster,
  nodeId: number,
  stageId = "in",
): ReplicatedMemory {
  const { replicated } = cluster.node(nodeId);
  return new ReplicatedMemory(replicated, nodeId, { pipelineId, stageId });
}

async function create(cluster: StateCluster): Promise<void> {
  const config = { ...pipelineConfig(), enabled: false };
  await cluster.node(1).calls.unary(createPipeline, { config });
}

Deno.test("ReplicatedMemory keeps a text of any name for all routers, until its pipeline is deleted", async () => {
  await using cluster = await StateCluster.start(3);
  await create(cluster);
  // The last three are also parts of the keys of gaps.
  const names = ["note", "own", "0", "accepted", "copy"];
  const load = (memory: ReplicatedMemory) =>
    Promise.all(names.map((name) => memory.load(name)));
  const nothing = names.map(() => undefined);
  for (const name of names) await memoryOf(cluster, 1).save(name, `a ${name}`);
  assertEquals(
    await load(memoryOf(cluster, 2)),
    names.map((name) => `a ${name}`),
  );
  assertEquals(await load(memoryOf(cluster, 2, "out")), nothing);
  assertEquals(
    cluster.node(2).replicated.state.checkpoints.get(gapKey(stage, 0)),
    undefined,
  );

  await cluster.node(1).calls.unary(deletePipeline, {
    pipelineId,
    force: true,
  });
  await create(cluster);
  assertEquals(await load(memoryOf(cluster, 3)), nothing);
});

Deno.test("ReplicatedMemory tells of a text that another router saves", async () => {
  await using cluster = await StateCluster.start(3);
  await create(cluster);
  const { signal } = new AbortController();
  const changed = memoryOf(cluster, 2).changed("own", undefined, signal);
  await memoryOf(cluster, 1).save("other", "a");
  await memoryOf(cluster, 1).save("own", "b");
  assertEquals(await changed, "b");
});

Deno.test("ReplicatedMemory stores notes, types and histories in their fixed forms", async () => {
  await using cluster = await StateCluster.start(3);
  await create(cluster);
  await cluster.node(2).replicated.upToDate(new AbortController().signal);
  await memoryOf(cluster, 2).save("types", '{"type":{"kind":"long"}}');
  const memory = memoryOf(cluster, 1);
  await memory.save("types", '{"type":{"kind":"int"}}');
  await memory.save("note", "seen");
  await memory.save("history", "written");

  const { checkpoints, pipelines } = cluster.node(1).replicated.state;
  const stored = (key: string) =>
    new TextDecoder().decode(checkpoints.get(key)!.data);
  const owner = `"pipelineId":"orders","stageId":"in","createdAtMs":${
    pipelines.get(pipelineId)!.createdAtMs
  }`;
  const types = ["int", "long"].map((kind) =>
    `{${owner},"type":{"kind":"${kind}"}}`
  );
  assertEquals(stored(gapKey(stage, "note")), `{${owner},"note":"seen"}`);
  assertEquals(stored(gapKey(stage, "type-1")), types[0]);
  assertEquals(
    stored("orders/in"),
    '{"cursor":"written","reserved":"1","epoch":0,"hosted":true}',
  );
  assertEquals(await memoryOf(cluster, 3, "out").load("types"), `[${types}]`);
  assertEquals(await memoryOf(cluster, 3).load("history"), "written");
});

Deno.test("another router sees the writes and migrations of a mirror as work, but not its retries", async () => {
  await using cluster = await StateCluster.start(3);
  await create(cluster);
  const memory = memoryOf(cluster, 1), seen = new Set<string>();
  const isWork = async (step?: Promise<void>): Promise<boolean> => {
    await step;
    return seen.size < seen.add(await workDoneIn(memoryOf(cluster, 2))).size;
  };
  const migrate = (at: string, of = memory) =>
    new Descriptions(of).set({ id: "orders", origin: "shop", at } as Entry);
  await isWork();
  assertEquals(await isWork(migrate("1")), true);
  assertEquals(await isWork(migrate("1")), false);
  assertEquals(await isWork(migrate("2")), true);
  assertEquals(await isWork(migrate("3", memoryOf(cluster, 1, "out"))), false);
  const history = new History({ ...stageOf(), memory });
  history.wrote("4");
  assertEquals(await isWork(history.close()), true);
});
