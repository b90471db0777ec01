/** Goal: a router never forgets the secret of a sidecar. Without it, the router would send its node token to the pod. */
import { assertEquals } from "@std/assert";
import { BackupClient } from "../../../../clients/backup_client.ts";
import { until } from "../../../fixtures/consensus/metadata_cluster.ts";
import { sidecarNamed } from "../../../fixtures/state/machine.ts";
import { register } from "../../../fixtures/state/services.ts";
import {
  StateCluster,
  type StateNode,
} from "../../../fixtures/state/state_cluster.ts";

const limits = { secret: "s".repeat(43), only: "shop-*,carts" };

async function registerPod({ replicated }: StateNode): Promise<void> {
  await replicated.change("register", {
    registerSidecar: sidecarNamed("shop-1", ["shop-store"], limits),
  });
}

async function assertHasLimits({ replicated }: StateNode): Promise<void> {
  const { sidecars } = await replicated.upToDate();
  const { secret, only } = sidecars.get("shop-1")!;
  assertEquals({ secret, only }, limits);
}

async function backupWithPod(to: StateNode): Promise<string> {
  await using from = await StateCluster.start(1);
  await registerPod(from.node(1));
  const source = new BackupClient(from.node(1).calls);
  const { snapshotId } = await source.create();
  return await new BackupClient(to.calls).upload(source.download(snapshotId));
}

Deno.test("a restart from a snapshot keeps the secret and the patterns of a sidecar", async () => {
  await using cluster = await StateCluster.start(1, {
    snapshotLogBytes: 1_000,
    logTailEntries: 5,
  });
  const node = cluster.node(1);
  await registerPod(node);
  const { appliedIndex } = node.replicated.metadata;
  for (let at = 0; at < 50; at++) await register(node, `svc-${at}`);
  await until(() => cluster.raft.store(1).view.firstIndex() > appliedIndex);
  await cluster.crash(1);
  await cluster.boot(1);
  await assertHasLimits(cluster.node(1));
});

Deno.test("a restored backup keeps the secret and the patterns of a sidecar", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  await new BackupClient(node.calls).restore(await backupWithPod(node));
  await assertHasLimits(node);
});
