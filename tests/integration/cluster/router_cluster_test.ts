/**
 * Goal: three routers act as one. Any of them accepts any call and any record, and nothing confirmed is
 * lost when one dies. A fourth one can join, and one can be removed. Method: `server.ts` in three
 * processes, killed with SIGKILL, with connectors and clients in this process. No leak checks: grpc-js
 * may still be dialling a node that is gone.
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import {
  AckStatus,
  AdminClient,
  CheckpointClient,
  ClusterClient,
  Code,
  ConveyorError,
  NodeSuffrage,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { exitCodes } from "../../../lib/base/exit_codes.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import {
  RouterCluster,
  RouterNode,
} from "../../fixtures/routers/router_cluster.ts";
import {
  line,
  numberOf,
  numbers,
} from "../../fixtures/routers/router_setup.ts";
import { pushRaw } from "../../fixtures/services/raw_push.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";
import { outcomesIn } from "../../../clients/push_error.ts";

function test(name: string, fn: () => Promise<void>): void {
  Deno.test({ name, sanitizeOps: false, sanitizeResources: false, fn });
}

test("a cluster of routers accepts records at every node, and continues without its leader", async () => {
  await using cluster = await RouterCluster.start();
  const [, second] = cluster.nodes;
  const stored = new Set<number>();
  const hold: SinkHold = {
    arrived: Promise.withResolvers(),
    released: Promise.withResolvers(),
  };
  await using _sink = await serveSink(async (record) => {
    stored.add(numberOf(record));
    if (record.id?.partition !== 1) return;
    hold.arrived.resolve();
    await hold.released.promise;
  }, registered(cluster.urls, "store"));
  {
    await using admin = await AdminClient.connect(second!.url);
    await admin.createPipeline(line("store"));
  }
  let first = 1;
  for (const { url } of cluster.nodes) {
    await using source = await SourceClient.connect(url, "numbers");
    const outcomes = await source.push(numbers(100, first));
    assert(outcomes.every(({ status }) => status === AckStatus.Accepted));
    first += 100;
  }
  await untilCommitted(cluster.urls[0]!, BigInt(first));
  await refusesSecondProducer(cluster.urls[0]!, cluster.urls[1]!, hold);
  await using members = await ClusterClient.connect(cluster.urls);
  const { leader } = await members.listNodes();
  const led = cluster.nodes.find(({ id }) => BigInt(id) === leader?.nodeId)!;
  await led.kill();
  for (const node of cluster.nodes.filter(({ runs }) => runs)) {
    await using admin = await AdminClient.connect(node.url);
    assertEquals((await admin.listPipelines()).map(({ id }) => id), ["line"]);
    await using source = await SourceClient.connect(node.url, "numbers");
    assertEquals(
      await source.resumePositions(),
      new Map([[0, BigInt(first)], [1, 4n]]),
    );
    await source.push(numbers(100, first));
    first += 100;
    await untilCommitted(node.url, BigInt(first));
  }
  led.start();
  await led.ready();
  await using source = await SourceClient.connect(led.url, "numbers");
  await source.push(numbers(100, first));
  assertEquals(stored.size, first + 99);
});

/** The sink keeps the records of partition 1 in flight. Once their offset is stored, a repeat is only a duplicate. */
interface SinkHold {
  readonly arrived: PromiseWithResolvers<void>;
  readonly released: PromiseWithResolvers<void>;
}

/** With two producers of one partition at two routers, the second producer must be refused. */
async function refusesSecondProducer(
  a: string,
  b: string,
  hold: SinkHold,
): Promise<void> {
  await using one = await SourceClient.connect(a, "numbers");
  await using other = await SourceClient.connect(b, "numbers");
  const records = numbers(3).map((record) => ({
    ...record,
    id: { ...record.id, partition: 1 },
  }));
  const accepted = one.push(records);
  await hold.arrived.promise;
  const refused = await other.push(records).catch(outcomesIn).finally(
    hold.released.resolve,
  );
  assertEquals((await accepted).map(({ error }) => error), ["", "", ""]);
  for (const { status, error } of refused) {
    assertEquals(status, AckStatus.Rejected);
    assert(error.startsWith("another producer pushes"), error);
  }
  await other.giveUp(records.map(({ id }) => id));
}

test("a node joins by --join, gets its vote, survives a restart of all nodes, and is removed for good", async () => {
  await using cluster = await RouterCluster.start();
  const fourth = cluster.newcomer(4);
  {
    await using admin = await AdminClient.connect(cluster.urls[0]!);
    await admin.createPipeline(line("store"));
  }
  fourth.start();
  await fourth.ready();
  await using members = await ClusterClient.connect(cluster.urls);
  await untilVoter(members, 4n);
  const codes = await Promise.all(cluster.nodes.map((node) => node.stop()));
  assertEquals(codes, [0, 0, 0, 0]);
  for (const node of cluster.nodes) node.start();
  for (const node of cluster.nodes) await node.ready();
  await using admin = await AdminClient.connect(fourth.url);
  assertEquals((await admin.listPipelines()).map(({ id }) => id), ["line"]);
  const left = await members.removeNode(4n);
  assertEquals(left.map(({ nodeId }) => nodeId), [1n, 2n, 3n]);
  await fourth.kill();
  const again = fourth.start();
  assertEquals(await again.ended(), exitCodes.configuration);
  await again.line("Cannot talk to node 4: it was removed");
});

test("a new node cannot join with the id of an existing node or of a removed one", async () => {
  await using cluster = await RouterCluster.start(1);
  const [first] = cluster.nodes;
  const other = cluster.newcomer(1, `${cluster.folder}/other`);
  const refused = other.start();
  assertEquals(await refused.ended(), exitCodes.configuration);
  await refused.line(
    "Cannot join as node 1: the cluster already has this node",
  );
  await using members = await ClusterClient.connect(first!.url);
  const { nodes } = await members.listNodes();
  assertEquals(nodes.map(({ address }) => address), [`http://${first!.raft}`]);
  await members.addNode({
    nodeId: 2n,
    address: "http://127.0.0.1:1",
    learner: true,
  });
  await members.removeNode(2n);
  const late = cluster.newcomer(2).start();
  assertEquals(await late.ended(), exitCodes.configuration);
  await late.line("Cannot add node 2: a node with this id was removed");
});

test("a second node with the id of the leader stops, and the leader continues", async () => {
  await using cluster = await RouterCluster.start();
  await using members = await ClusterClient.connect(cluster.urls);
  const { leader } = await members.listNodes();
  const peers = cluster.nodes.map(({ id, raft }) => `${id}=${raft}`);
  const ports = freePorts(2) as [number, number];
  const second = new RouterNode(
    Number(leader!.nodeId),
    `${cluster.folder}/other`,
    ports,
    ["--peers", peers.join()],
  );
  cluster.nodes.push(second);
  const process = second.start();
  assertEquals(await process.ended(), exitCodes.configuration);
  await process.line("its disk was wiped, or two nodes have its id");
  const after = await members.listNodes();
  assertEquals(after.leader, leader);
});

test("a node with wrong peers is refused, and learns which cluster its data directory belongs to", async () => {
  await using cluster = await RouterCluster.start(1);
  const [first] = cluster.nodes;
  const strayOf = (peers: string) => {
    const ports = freePorts(2) as [number, number];
    const own = `2=127.0.0.1:${ports[1]}`;
    const stray = new RouterNode(2, cluster.folder, ports, [
      "--peers",
      `${peers},${own}`,
    ]);
    cluster.nodes.push(stray);
    return stray;
  };
  const stray = strayOf(`1=${first!.raft}`);
  const process = stray.start();
  const refused = await process.line("Peer refused this node");
  assert(refused.includes("belongs to cluster"), refused);
  const waits = await process.line("Waiting for a majority");
  assert(waits.includes("reason="), waits);
  await stray.kill();
  await strayOf("1=127.0.0.1:1").start().line(
    "Ignoring peers: the data directory belongs to a cluster",
  );
});

test("a source gets acks of refused records once a majority of the routers has stored them", async () => {
  await using cluster = await RouterCluster.start();
  const [{ url }, ...others] = cluster.nodes as [RouterNode, ...RouterNode[]];
  await using source = await SourceClient.connect(url, "numbers");
  const push = async (first: number): Promise<readonly AckStatus[]> =>
    (await source.push(numbers(3, first)).catch(outcomesIn)).map(({ status }) =>
      status
    );
  const rejected = Array(3).fill(AckStatus.Rejected);
  assertEquals(await push(1), rejected);
  for (const node of others) await node.kill();
  const records = numbers(3, 4).map(({ id, ...record }) => ({
    ...record,
    id: { ...id, sourceId: "numbers" },
  }));
  const error = await assertRejects(
    () => pushRaw(url, [{ batch: { records } }]),
    ConveyorError,
    "Cannot refuse records",
  );
  assertEquals(error.code, Code.Unavailable);
  const pushed = push(4);
  others[0]!.start();
  assertEquals(await pushed, rejected);
  await using checkpoints = await CheckpointClient.connect(url);
  const known = await checkpoints.committedPositions("numbers");
  assertEquals(known.get(0)?.hold, { first: 1n, last: 6n });
});

/** Waits until this is the next record to resume from. Offsets are committed periodically. */
async function untilCommitted(url: string, next: bigint): Promise<void> {
  await using source = await SourceClient.connect(url, "numbers");
  await until(async () => (await source.resumePositions()).get(0) === next);
}

/** Polls until a node has its vote, because there is no event for that. */
async function untilVoter(members: ClusterClient, id: bigint): Promise<void> {
  await until(async () => {
    const { nodes } = await members.listNodes();
    const node = nodes.find(({ nodeId }) => nodeId === id);
    return node?.suffrage === NodeSuffrage.Voter;
  });
}
