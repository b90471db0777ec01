/** Goal: a router never forgets the secret of a sidecar. Without it, the router would send its node token to the pod. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { BackupClient } from "../../../../clients/backup_client.ts";
import { Code } from "../../../../lib/base/errors.ts";
import {
  limitsLevel,
  previousRelease,
} from "../../../../lib/metadata/state/command_levels.ts";
import { wayBack } from "../../../../lib/router/handlers/way_back.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";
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
  assertEquals(replicated.metadata.levels.levelWritten, limitsLevel);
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

Deno.test("a backup with a secret is not restored while an old router is a member", async () => {
  const levels = [limitsLevel, previousRelease.level];
  await using cluster = await StateCluster.start(2, {}, levels);
  const node = cluster.node(1), id = await backupWithPod(node);
  const restoring = new BackupClient(node.calls).restore(id);
  const error = await rejection(restoring, Code.FailedPrecondition);
  assertMatch(error.message, /node 2 must be updated/);
});

Deno.test("wayBack() offers a fresh backup only if no sidecar has a secret", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  assert(wayBack(replicated).possible);
  await registerPod(cluster.node(1));
  assertEquals(wayBack(replicated), {
    release: previousRelease.commit,
    possible: false,
    reason: "that release lacks the role sidecar, which a sidecar uses",
  });
  await replicated.change("register with a node token", {
    registerSidecar: sidecarNamed("shop-1", ["shop-store"]),
  });
  assertEquals(wayBack(replicated).possible, false);
  assertMatch(wayBack(replicated).reason, /can also restore a fresh backup/);
});
