/**
 * Goal: a backup of a loaded cluster is restored whole into an empty one of another size. Method:
 * `server.ts` in three processes, and in one, with clients in this process.
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import {
  AdminClient,
  BackupClient,
  CheckpointClient,
  CompressionType,
  RegistryClient,
} from "@conveyor/grpc";
import { BackupReader } from "../../../lib/core/cluster/backup/backup_format.ts";
import { SnapshotReader } from "../../../lib/core/cluster/state/snapshot_reader.ts";
import type { SnapshotEntry } from "../../../proto/messages/state.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { lineAs } from "../../fixtures/routers/router_setup.ts";
import { allOf } from "../../fixtures/store/backups.ts";

const hour = { seconds: 3_600n, nanos: 0 };

async function load(urls: readonly string[]): Promise<void> {
  await using admin = await AdminClient.connect(urls);
  await using registry = await RegistryClient.connect(urls);
  await using checkpoints = await CheckpointClient.connect(urls);
  for (let n = 0; n < 20; n++) {
    await admin.createPipeline(lineAs(`pipeline-${n}`, "store"));
    await registry.register({
      identity: { serviceId: `store-${n}`, name: "store" },
      endpoint: { host: "127.0.0.1", port: 1_000 + n },
      heartbeatInterval: hour,
    });
    await registry.joinGroup({
      serviceId: `store-${n}`,
      groupId: "stores",
    });
    await checkpoints.commitOffset("numbers", n, BigInt(n));
    await checkpoints.saveCheckpoint({
      serviceId: `store-${n}`,
      data: new Uint8Array(100_000).fill(n),
    });
  }
}

/** Reads the state in a backup. It leaves out the number of a restore, and the routers, because stopped routers expire. */
async function stateOf(
  backups: BackupClient,
  snapshotId: string,
): Promise<readonly SnapshotEntry[]> {
  const bytes = await allOf(backups.download(snapshotId));
  const state = new BackupReader().push(bytes);
  return new SnapshotReader().push(state).filter(({ nodes, checkpoint }) =>
    !nodes && checkpoint?.serviceId !== "conveyor/restored"
  );
}

async function move(): Promise<void> {
  await using three = await RouterCluster.start(3);
  await load(three.urls);
  await using from = await BackupClient.connect(three.urls[1]!);
  const { snapshotId } = await from.create("moving");
  assertEquals(snapshotId, "moving");
  await using one = await RouterCluster.start(1);
  await using to = await BackupClient.connect(one.urls[0]!);
  const uploaded = await to.upload(
    from.download(snapshotId, { compression: CompressionType.Gzip }),
  );
  const before = await to.stateMetadata();
  const checked = await to.validate(uploaded);
  assert(checked.success && checked.message.includes("20 services"));
  assertEquals((await to.stateMetadata()).pipelineCount, before.pipelineCount);
  await to.restore(uploaded);
  const { pipelineCount, serviceCount } = await to.stateMetadata();
  assertEquals([pipelineCount, serviceCount], [20, 20]);
  const { snapshotId: again } = await to.create();
  assertEquals(await stateOf(to, again), await stateOf(from, snapshotId));
  const [node] = one.nodes;
  await to.close();
  assertEquals(await node!.stop(), 0);
  node!.start();
  await node!.ready();
  await using admin = await AdminClient.connect(node!.url);
  assertEquals((await admin.listPipelines()).length, 20);
}

Deno.test({
  name:
    "a backup of three routers is restored into one, and survives its restart",
  // grpc-js leaves the timers of a router that is gone.
  sanitizeOps: false,
  sanitizeResources: false,
  fn: move,
});

/** Restores a state. The log of the router must contain no warning. */
async function restoreQuietly(): Promise<void> {
  const folder = await Deno.makeTempDir();
  await using server = new ServerProcess([
    ...["--listen-addr", "127.0.0.1:0", "--http-addr", "off"],
    ...["--data-dir", folder],
  ]);
  await using backups = await BackupClient.connect(await server.url());
  const { snapshotId } = await backups.create();
  await backups.restore(snapshotId);
  await server.line("State restored");
  server.signal("SIGTERM");
  assertEquals(await server.ended(), 0);
  await assertRejects(() => server.line(" WARN "));
  await Deno.remove(folder, { recursive: true });
}

Deno.test({
  name: "restoring a backup logs no warning",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: restoreQuietly,
});
