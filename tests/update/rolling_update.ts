/**
 * `deno task update cluster [RELEASE]`. Goal: a cluster is updated while records flow. Every acked record is at the
 * sink, a repeated record keeps its idempotency key, and all routers have the same state at every step. Method: three
 * routers in their own processes. Those of the last release, which is the default, are updated one by one. Those of an
 * older release all stop first. After each step the records pause, group members join and leave, and the states of
 * all nodes are compared byte for byte.
 */
import { assert, assertEquals } from "@std/assert";
import {
  AckStatus,
  AdminClient,
  CheckpointClient,
  type ConnectOptions,
  RegistryClient,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { BackupClient } from "../../clients/backup_client.ts";
import { BackupReader } from "../../lib/core/cluster/backup/backup_format.ts";
import {
  lastRelease,
  packageOf,
} from "../fixtures/releases/released_source.ts";
import { said } from "../fixtures/releases/watching.ts";
import { RouterCluster } from "../fixtures/routers/router_cluster.ts";
import { line } from "../fixtures/routers/router_setup.ts";
import { allOf } from "../fixtures/store/backups.ts";
import { until } from "../fixtures/time/until.ts";

/** Routers reach only this machine. */
export const deno = [
  "--allow-net=127.0.0.1,localhost,[::1]",
  ...["--allow-read", "--allow-write", "--allow-env", "--allow-sys"],
];

/** How long the state may still change because of expiring leases and offset commits. */
const patienceMs = 30_000;

const payload = new TextEncoder().encode("a record");

/** Pushes records, with pauses, until it is stopped. */
export class Load {
  readonly acked: Set<bigint> = new Set();
  readonly written: Set<bigint> = new Set();
  given = 0n;
  #isOver = false;
  #paused: PromiseWithResolvers<void> | undefined;

  async *records() {
    while (!this.#isOver) {
      await this.#paused?.promise;
      yield { id: { sequenceNumber: ++this.given }, payload };
      // A few thousand a second: the restarts are what is tested.
      if (this.given % 50n === 0n) {
        await new Promise((resolve) => setTimeout(resolve, 10));
      }
    }
  }

  /** Resolves when all pushed records are acked. */
  async pause(): Promise<void> {
    this.#paused = Promise.withResolvers();
    await until(() => BigInt(this.acked.size) === this.given, {
      progress: () => this.acked.size,
    });
  }

  resume(): void {
    this.#paused?.resolve();
    this.#paused = undefined;
  }

  end(): void {
    this.#isOver = true;
    this.resume();
  }
}

/** The records that must pass before and after each step. */
const stepRecords = 500n;

/** Updates a cluster under load. Returns how many records passed meanwhile. */
async function updateCluster(release: string): Promise<number> {
  await using cluster = await RouterCluster.start(3, {
    package: await packageOf(release),
    deno,
  });
  const { urls, nodes } = cluster;
  const load = new Load(), keysOfFirst: string[] = [];
  const service = {
    serviceId: "store-1",
    name: "store",
    capabilities: ["exactly_once"],
  };
  await using _sink = await serveSink(({ id }) => {
    load.written.add(id!.sequenceNumber);
    if (id!.sequenceNumber === 1n) keysOfFirst.push(id!.idempotencyKey.toHex());
  }, {
    address: "127.0.0.1:0",
    signals: false,
    register: { router: urls, service },
  });
  await using admin = await AdminClient.connect(urls);
  await admin.createPipeline(line("store"));
  await using source = await SourceClient.connect(urls, "numbers", {
    replays: true,
  });
  const pushing = source.pushAll(load.records(), {
    onOutcome: ({ id, status }) => {
      if (status !== AckStatus.Rejected) load.acked.add(id!.sequenceNumber!);
    },
  });
  async function pass(): Promise<void> {
    const goal = load.given + stepRecords;
    await until(() => load.acked.size >= goal, {
      progress: () => load.acked.size,
    });
  }

  await pass();
  const groups = release === lastRelease ? nodes.map((it) => [it]) : [nodes];
  for (const [step, group] of groups.entries()) {
    for (const code of await Promise.all(group.map((node) => node.stop()))) {
      assertEquals(code, 0);
    }
    await cluster.restart(group, { deno });
    await pass();
    await load.pause();
    await changeAll(urls, step);
    await compareStates(urls);
    load.resume();
  }
  load.end();
  await pushing;
  await source.close();
  assertEquals(BigInt(load.acked.size), load.given, "records acked");
  const lost = load.acked.difference(load.written);
  assertEquals(lost.size, 0, `records acked and not stored: ${[...lost]}`);

  const [releasedKey] = keysOfFirst.splice(0);
  await repeatFirstRecord(cluster);
  assert(releasedKey);
  assertEquals(keysOfFirst, [releasedKey]);
  return load.acked.size;
}

async function repeatFirstRecord(cluster: RouterCluster): Promise<void> {
  await said(cluster, "disable", "line");
  await said(cluster, "offsets", "reset", "numbers", "--to", "0", "--yes");
  await said(cluster, "enable", "line");
  await using source = await SourceClient.connect(cluster.urls, "numbers", {
    replays: true,
  });
  await source.push([{ id: { sequenceNumber: 1n }, payload }]);
}

/** Changes the state in many ways, through every router. */
async function changeAll(urls: readonly string[], step: number): Promise<void> {
  for (const [at, url] of urls.entries()) {
    const serviceId = `member-${step}-${at}`;
    await using registry = await RegistryClient.connect(url);
    await using checkpoints = await CheckpointClient.connect(url);
    await registry.register({
      identity: { serviceId, name: "members" },
      endpoint: { host: "127.0.0.1", port: 9 },
      heartbeatInterval: { seconds: 3_600n, nanos: 0 },
    });
    await registry.joinGroup({ serviceId, groupId: "members" });
    await checkpoints.commitOffset("others", at, BigInt(10 + step));
    await checkpoints.saveCheckpoint({ serviceId, data: new Uint8Array([at]) });
    if (at === 1) await registry.leaveGroup(serviceId, "members");
  }
}

/** Waits until all routers have the same state. */
export async function compareStates(
  urls: readonly string[],
  options: ConnectOptions = {},
): Promise<void> {
  const untilMs = performance.now() + patienceMs;
  for (;;) {
    const states = await Promise.all(urls.map((url) => stateAt(url, options)));
    if (new Set(states).size === 1) return;
    assert(performance.now() < untilMs, `the states differ: ${states}`);
  }
}

/** A digest of the state of a router. */
async function stateAt(url: string, options: ConnectOptions): Promise<string> {
  await using backups = await BackupClient.connect(url, options);
  const { snapshotId } = await backups.create();
  const bytes = await allOf(backups.download(snapshotId));
  await backups.delete(snapshotId);
  const state = new BackupReader().push(bytes) as Uint8Array<ArrayBuffer>;
  return new Uint8Array(await crypto.subtle.digest("SHA-256", state)).toHex();
}

if (import.meta.main) {
  const [release = lastRelease] = Deno.args;
  const count = await updateCluster(release);
  // deno-lint-ignore no-console -- it reports on the console
  console.log(
    `Updated 3 routers from ${release}: ${count} records acked and stored, the states equal at each step`,
  );
}
