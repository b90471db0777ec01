/**
 * Goal: a cluster of real processes, sockets and disks keeps its promises under every fault. Method: nodes
 * are killed, paused, stopped, wiped and restarted, mostly under clients whose history is checked for
 * linearizability. No leak checks, for the reason in grpc_transport_faults_test.ts. The long run of the
 * first test is raft_kills.ts.
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { clusterService } from "../../../proto/services.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { KvClient } from "../../fixtures/consensus/kv_client.ts";
import { eventually, KvCluster } from "../../fixtures/consensus/kv_cluster.ts";
import { RecordedClients } from "../../fixtures/consensus/recorded_clients.ts";
import { describeVerdict } from "../../simulation/describe_verdict.ts";
import { checkHistory } from "../../simulation/linearizability.ts";

const consensus = { heartbeatIntervalMs: 40, electionTimeoutMs: 400 };
const methods = clusterService.methods;

function processTest(name: string, fn: () => Promise<void>): void {
  Deno.test({ name, sanitizeOps: false, sanitizeResources: false, fn });
}

function urlsOf(cluster: KvCluster): readonly string[] {
  return cluster.ids.map((id) => cluster.url(id));
}

/** Writes values one after another. */
async function put(
  cluster: KvCluster,
  count: number,
  value = "v",
): Promise<void> {
  await using client = await KvClient.open(urlsOf(cluster));
  const signal = AbortSignal.timeout(20_000);
  for (let at = 0; at < count; at++) {
    await client.call({ op: "put", key: `${at}`, value }, signal);
  }
}

/** Resolves when all nodes have the same state. */
async function same(cluster: KvCluster, ids = cluster.running): Promise<void> {
  await eventually(async () => {
    const states = await Promise.all(ids.map((id) => cluster.status(id)));
    return new Set(
      states.map(({ raft, hash }) => `${raft.applied} ${hash}`),
    ).size === 1;
  });
}

async function onLeader<T>(
  cluster: KvCluster,
  call: (channel: Channel) => Promise<T>,
): Promise<T> {
  return await onNode(cluster, await cluster.leader(), call);
}

async function onNode<T>(
  cluster: KvCluster,
  id: number,
  call: (channel: Channel) => Promise<T>,
): Promise<T> {
  const channel = await Channel.open(cluster.url(id));
  try {
    return await call(channel);
  } finally {
    await channel.close();
  }
}

processTest(
  "a cluster under 64 clients loses no write and applies none twice while its nodes are killed",
  async () => {
    const seed = crypto.getRandomValues(new Uint32Array(1))[0]!;
    await using cluster = await KvCluster.start({ consensus });
    await using clients = await RecordedClients.start(
      urlsOf(cluster),
      64,
      seed,
    );
    await clients.nextAck();
    for (const victim of ["leader", "follower", "leader", "all"]) {
      const leader = await cluster.leader();
      const ids = victim === "all"
        ? cluster.ids
        : victim === "leader"
        ? [leader]
        : cluster.ids.filter((id) => id !== leader).slice(0, 1);
      await Promise.all(ids.map((id) => cluster.kill(id)));
      if (victim !== "all") await clients.nextAck();
      await Promise.all(ids.map((id) => cluster.boot(id)));
      await clients.nextAck();
    }
    const history = await clients.finish(20_000);
    const verdict = checkHistory(history);
    assertEquals(
      verdict.kind,
      "linearizable",
      `SEED ${seed}: ${describeVerdict(verdict)}`,
    );
    assert(
      history.every((event) =>
        event.type === "invoke" || event.outcome === "ok"
      ),
    );
    await same(cluster);
  },
);

processTest(
  "a leader that was paused answers no stale read, and the others continued without it",
  async () => {
    await using cluster = await KvCluster.start({ consensus });
    const paused = await cluster.leader();
    const others = cluster.ids.filter((id) => id !== paused);
    await using away = await KvClient.open([cluster.url(paused)]);
    await using client = await KvClient.open(
      others.map((id) => cluster.url(id)),
    );
    const signal = AbortSignal.timeout(20_000);
    await client.call({ op: "put", key: "x", value: "before" }, signal);
    assertEquals(await away.call({ op: "get", key: "x" }, signal), "before");
    cluster.child(paused).kill("SIGSTOP");
    await client.call({ op: "put", key: "x", value: "after" }, signal);
    // These requests wait in its socket, and are the first that it reads when it resumes.
    const reads = Array.from(
      { length: 50 },
      () => away.call({ op: "get", key: "x" }, signal),
    );
    await client.call({ op: "put", key: "y", value: "meanwhile" }, signal);
    cluster.child(paused).kill("SIGCONT");
    assertEquals(new Set(await Promise.all(reads)), new Set(["after"]));
    await same(cluster);
    assert(await cluster.leader() !== paused);
  },
);

/** The longest gap between two answered writes, over half a second. */
async function longestGap(clients: RecordedClients): Promise<number> {
  await clients.nextAck();
  const began = performance.now();
  let gap = 0;
  for (let last = began; last < began + 500;) {
    await clients.nextAck();
    const now = performance.now();
    gap = Math.max(gap, now - last);
    last = now;
  }
  return gap;
}

processTest(
  "a leader that is stopped hands over its lead, and no write fails or waits for an election",
  async () => {
    await using cluster = await KvCluster.start({ consensus });
    const leader = await cluster.leader();
    await using clients = await RecordedClients.start(
      cluster.ids.filter((id) => id !== leader).map((id) => cluster.url(id)),
      8,
      1,
    );
    const usual = await longestGap(clients);
    const stopped = cluster.stop(leader);
    const gap = await longestGap(clients);
    await stopped;
    // Without a hand-over the gap is at least the election timeout. A busy machine makes both longer.
    const most = consensus.electionTimeoutMs + 10 * usual;
    assert(gap < most, `no write for ${gap} ms, before for ${usual} ms`);
    const verdict = checkHistory(await clients.finish(20_000));
    assertEquals(verdict.kind, "linearizable", describeVerdict(verdict));
  },
);

processTest(
  "a node joins as a learner and is promoted, and a removed node stops with the reason",
  async () => {
    await using cluster = await KvCluster.start({ consensus });
    await put(cluster, 20);
    const id = cluster.addMember();
    await cluster.boot(id);
    const nodeId = BigInt(id);
    await onLeader(
      cluster,
      (channel) =>
        channel.unary(methods.addNode, {
          nodeId,
          address: cluster.url(id),
          learner: true,
        }),
    );
    await same(cluster);
    await eventually(() =>
      onLeader(cluster, async (channel) => {
        try {
          await channel.unary(methods.promoteLearner, { nodeId });
          return true;
        } catch (error) {
          assert(error instanceof ConveyorError);
          assertEquals(error.code, Code.FailedPrecondition);
          return false;
        }
      })
    );
    // The leader answers once it has applied the promotion. The node itself learns of it a moment later.
    await eventually(async () =>
      (await cluster.status(id)).raft.learners.length === 0
    );
    // Its vote counts now, so the cluster can lose one of the first three nodes.
    const leader = await cluster.leader();
    const removed = cluster.ids.find((each) => each !== leader && each !== id)!;
    const child = cluster.child(removed);
    await onLeader(
      cluster,
      (channel) =>
        channel.unary(methods.removeNode, { nodeId: BigInt(removed) }),
    );
    const words = await child.line();
    assert(words.startsWith("ended ") && words.includes("was removed"), words);
    assertEquals((await child.ended).code, 78);
    await cluster.kill(removed);
    await put(cluster, 5, "after");
    await same(cluster);
  },
);

processTest(
  "a leader that is removed hands over its lead, and stops after the next leader removed it",
  async () => {
    await using cluster = await KvCluster.start({ consensus });
    const leader = await cluster.leader();
    const child = cluster.child(leader);
    const remove = (channel: Channel) =>
      channel.unary(methods.removeNode, { nodeId: BigInt(leader) });
    // After an election, `onLeader` would ask another node, which has no reason to refuse.
    await onNode(
      cluster,
      leader,
      (it) => rejection(remove(it), Code.Unavailable),
    );
    await onLeader(cluster, remove);
    const words = await child.line();
    assert(words.startsWith("ended ") && words.includes("was removed"), words);
    assertEquals((await child.ended).code, 78);
    await cluster.kill(leader);
    await put(cluster, 5);
    await same(cluster);
  },
);

processTest(
  "a disk that was wiped while all nodes were down is refused by the nodes that know the old one",
  async () => {
    await using cluster = await KvCluster.start({ consensus });
    await put(cluster, 5);
    await same(cluster);
    const [wiped, ...others] = [...cluster.running];
    await Promise.all(cluster.running.map((id) => cluster.kill(id)));
    await Deno.remove(cluster.directory(wiped!), { recursive: true });
    await Promise.all(others.map((id) => cluster.boot(id)));
    await using child = cluster.spawn(wiped!);
    let words = await child.line();
    if (words === "ready") words = await child.line();
    assert(words.includes("another store than before"), words);
    assertEquals((await child.ended).code, 78);
    await put(cluster, 5, "after");
  },
);

for (const role of ["follower", "leader"] as const) {
  processTest(
    `a ${role} whose disk was wiped is refused under its old id, and logs the reason`,
    async () => {
      await using cluster = await KvCluster.start({ consensus });
      await put(cluster, 5);
      await same(cluster);
      const leader = await cluster.leader();
      const follower = cluster.ids.find((id) => id !== leader)!;
      const wiped = role === "leader" ? leader : follower;
      await cluster.kill(wiped);
      await Deno.remove(cluster.directory(wiped), { recursive: true });
      // The next leader has never had an answer from this node.
      await cluster.leader();
      const child = cluster.spawn(wiped);
      try {
        let words = await child.line();
        if (words === "ready") words = await child.line();
        assert(words.startsWith("ended ") && words.includes("new id"), words);
        assertEquals((await child.ended).code, 78);
      } finally {
        await child[Symbol.asyncDispose]();
      }
      await put(cluster, 5, "after");
    },
  );
}

processTest(
  "a node that is far behind catches up by a snapshot over the network",
  async () => {
    await using cluster = await KvCluster.start({
      consensus: { ...consensus, snapshotLogBytes: 50_000, logTailEntries: 10 },
    });
    const leader = await cluster.leader();
    const behind = cluster.ids.find((id) => id !== leader)!;
    await cluster.kill(behind);
    await put(cluster, 100, "v".repeat(2_000));
    await eventually(async () =>
      (await cluster.status(await cluster.leader())).snapshotIndex > 50
    );
    await cluster.boot(behind);
    await same(cluster);
    assert((await cluster.status(behind)).snapshotIndex > 50);
  },
);

processTest(
  "a second process on the data directory of a node ends and names the first",
  async () => {
    await using cluster = await KvCluster.start({ nodes: 1, consensus });
    await using second = cluster.spawn(1);
    const words = await second.line();
    assert(
      words.startsWith("ended ") && words.includes(`${cluster.pid(1)}`),
      words,
    );
    assertEquals((await second.ended).code, 78);
    await put(cluster, 1);
  },
);

processTest(
  "a node without a majority refuses reads and writes at once, and serves again when the others return",
  async () => {
    await using cluster = await KvCluster.start({ consensus });
    await put(cluster, 1);
    const [left, ...gone] = cluster.ids;
    for (const id of gone) await cluster.kill(id);
    await using client = await KvClient.open([cluster.url(left!)]);
    const signal = AbortSignal.timeout(20_000);
    const commands = [
      { op: "put", key: "x", value: "lost" },
      { op: "get", key: "x" },
    ] as const;
    for (const command of commands) {
      // Calls first wait as long as an election may take. After that they fail at once.
      await eventually(async () => {
        const began = performance.now();
        const error = await assertRejects(
          () => client.callOnce(command, signal),
          ConveyorError,
        );
        if (!error.message.includes("majority")) return false;
        assertEquals(error.code, Code.Unavailable);
        return performance.now() - began < consensus.heartbeatIntervalMs;
      });
    }
    for (const id of gone) await cluster.boot(id);
    await put(cluster, 3, "back");
    await same(cluster);
  },
);
