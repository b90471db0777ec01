/**
 * Goal: a cluster of release 65e7f5e is updated node by node while records flow. Every acked record is at
 * the sink, and routers of both versions have the same state at every step. Commands that only this version
 * knows are refused, with the reason, until all nodes run it. Method: three routers in their own processes,
 * first from the source of the release. After each restart with this version the records pause, group
 * members join and leave, and the states of all nodes are compared byte for byte.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  AckStatus,
  AdminClient,
  CheckpointClient,
  Code,
  type ConnectOptions,
  ConveyorError,
  RegistryClient,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { BackupClient } from "../../clients/backup_client.ts";
import { BackupReader } from "../../lib/metadata/backup/backup_format.ts";
import { packageOf } from "../fixtures/releases/released_source.ts";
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

/** Pushes records, with pauses, until it is stopped. */
export class Load {
  readonly acked: Set<bigint> = new Set();
  readonly written: Set<bigint> = new Set();
  given = 0n;
  #isOver = false;
  #paused: PromiseWithResolvers<void> | undefined;

  async *records() {
    const payload = new TextEncoder().encode("a record");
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

/** Updates a cluster under load. Returns how many records passed meanwhile. */
export async function updateCluster(recordsEach: number): Promise<number> {
  await using cluster = await RouterCluster.start(3, {
    package: await packageOf("65e7f5e"),
    deno,
  });
  return await update(cluster, BigInt(recordsEach));
}

async function update(
  cluster: RouterCluster,
  recordsEach: bigint,
): Promise<number> {
  const { urls } = cluster;
  const load = new Load();
  await using _sink = await serveSink(
    ({ id }) => void load.written.add(id!.sequenceNumber),
    {
      address: "127.0.0.1:0",
      signals: false,
      register: {
        router: urls,
        service: { serviceId: "store-1", name: "store" },
      },
    },
  );
  await using admin = await AdminClient.connect(urls);
  await admin.createPipeline(line("store"));
  await using source = await SourceClient.connect(urls, "numbers");
  const pushing = source.pushAll(load.records(), {
    onOutcome: ({ id, status }) => {
      if (status !== AckStatus.Rejected) load.acked.add(id!.sequenceNumber!);
    },
  });
  for (const [step, node] of cluster.nodes.entries()) {
    const from = load.given;
    assertEquals(await node.stop(), 0);
    node.start({ deno });
    await node.ready();
    await until(() => load.given - from >= recordsEach, {
      progress: () => load.acked.size,
    });
    await load.pause();
    await changeAll(urls, step);
    await compareStates(urls);
    await tryReset(node.url, step, cluster.nodes.length - 1);
    await tryHosted(node.url, step === cluster.nodes.length - 1);
    await compareStates(urls);
    load.resume();
  }
  load.end();
  await pushing;
  assertEquals(BigInt(load.acked.size), load.given, "records acked");
  const lost = load.acked.difference(load.written);
  assertEquals(lost.size, 0, `records acked and not stored: ${[...lost]}`);
  return load.acked.size;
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

/** Sends a new kind of command: while nodes of the old version remain, it is refused with their names. */
async function tryReset(
  url: string,
  step: number,
  last: number,
): Promise<void> {
  await using checkpoints = await CheckpointClient.connect(url);
  const reset = checkpoints.resetOffset("others", 5n);
  if (step === last) {
    assertEquals(await reset, [0, 1, 2]);
    return;
  }
  const error = await reset.then(() => undefined, (error) => error);
  assert(error instanceof ConveyorError, `the reset of step ${step} was done`);
  assertEquals(error.code, Code.FailedPrecondition);
  assertMatch(error.message, /node [123].* must be updated/);
}

/** Creates a pipeline with connectors, and adds one to a pipeline. Both need every node updated. */
async function tryHosted(url: string, isUpdated: boolean): Promise<void> {
  await using admin = await AdminClient.connect(url);
  const hosted = (id: string) => ({
    id,
    stages: [{ id: "in", source: "others" }, {
      id: "out",
      connector: { name: "log" },
    }],
    edges: [{ fromStage: "in -> out" }],
  });
  await admin.createPipeline({ ...line("store"), id: "plain", enabled: false });
  for (
    const change of [
      () => admin.createPipeline(hosted("hosted")),
      () => admin.updatePipeline("plain", hosted("plain")),
    ]
  ) {
    const answer = await change().then(() => "done", ({ message }) => message);
    assertMatch(answer, isUpdated ? /^done$/ : /node [123].* must be updated/);
  }
  await admin.deletePipeline("plain");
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
  const [records = "20000"] = Deno.args;
  const startMs = performance.now();
  const count = await updateCluster(Number(records));
  const seconds = ((performance.now() - startMs) / 1_000).toFixed(1);
  // deno-lint-ignore no-console -- it reports on the console
  console.log(
    `updated 3 routers from release 65e7f5e in ${seconds} s: ${count} records acked and stored, the states equal at each step`,
  );
}
