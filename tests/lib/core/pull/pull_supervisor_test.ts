import { assert, assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { nodeLeaseMs } from "../../../../lib/core/cluster/limits.ts";
import { ownershipsLookMs } from "../../../../lib/core/pull/ownerships.ts";
import { ChannelPool } from "../../../../lib/core/net/channel_pool.ts";
import { RpcServer } from "../../../../lib/core/net/rpc/server.ts";
import type { LocalSource } from "../../../../lib/core/pull/local_source.ts";
import {
  pullLookMs,
  PullSupervisor,
} from "../../../../lib/core/pull/pull_supervisor.ts";
import { ServiceType } from "../../../../proto/messages/common.ts";
import { adminService } from "../../../../proto/services.ts";
import {
  steadyLead,
  until,
} from "../../../fixtures/consensus/metadata_cluster.ts";
import {
  edge,
  pipelineConfig,
  stage,
} from "../../../fixtures/flow/pipelines.ts";
import { nodeNamed } from "../../../fixtures/state/machine.ts";
import { register } from "../../../fixtures/state/services.ts";
import { StateCluster } from "../../../fixtures/state/state_cluster.ts";
import { assignmentKey } from "../../../../lib/core/pull/stored_assignment.ts";

/** Runs `work` with a supervisor that pulls the source `ticks`, and a count of its pulls. */
async function pulling(
  cluster: StateCluster,
  nodeId: number,
  work: (
    supervisor: PullSupervisor,
    pulls: () => number | undefined,
  ) => Promise<void>,
  writersOf: () => [] = () => [],
  locals: readonly LocalSource[] = [],
): Promise<void> {
  const { replicated, leases, calls } = cluster.node(nodeId);
  const { time } = cluster;
  await using server = new RpcServer(undefined, () => {});
  const port = Number((await server.listen("127.0.0.1:0")).split(":")[1]);
  await using channels = new ChannelPool();
  const supervisor = new PullSupervisor({
    localSources: () => locals,
    replicated,
    nodeId,
    clusterId: "c",
    leases,
    clock: time,
    scheduler: time,
    flow: {},
    channels,
    lateWrites: {
      positionOf: () => ({ epoch: 0 }),
      readsLatest: () => false,
      mayRepair: true,
      report: () => Promise.resolve(),
    },
    intake: {
      withdraw: () => {},
      repairer: {
        writersOf,
        missing: () => [],
        isGone: () => false,
        isReplaced: () => false,
        repair: () => Promise.resolve(true),
      },
      lastNumber: () => -1n,
      openSource: () => {
        throw new ConveyorError(Code.Unavailable, "nothing is taken");
      },
    },
  });
  const pulls = (): number | undefined =>
    [...supervisor.metrics()][0]?.samples[0]?.value;
  await register(cluster.node(nodeId), "ticks", {
    identity: {
      serviceId: "ticks",
      name: "ticks",
      serviceType: ServiceType.Source,
      capabilities: ["pull"],
    },
    endpoint: { host: "127.0.0.1", port },
    heartbeatInterval: { seconds: 3_600n, nanos: 0 },
  });
  await calls.unary(adminService.methods.createPipeline, {
    config: pipelineConfig({
      stages: [stage("ticks", "source"), stage("out", "sink")],
      edges: [edge("ticks", "out")],
    }),
  });
  supervisor.start(() => "http://node");
  await until(() => replicated.state.nodes.list().length === 1);
  await cluster.passUntil(() => pulls() === 1);
  await work(supervisor, pulls);
  // A request that was lost in the isolation ends only with its timeout.
  let isClosed = false;
  void supervisor.close().then(() => isClosed = true);
  await cluster.passUntil(() => isClosed);
}

Deno.test("PullSupervisor stops all pulls once other nodes may consider this node dead", async () => {
  await using cluster = await StateCluster.start(3, steadyLead);
  const nodeId = await cluster.follower();
  const { state } = cluster.node(nodeId).replicated;
  await pulling(cluster, nodeId, async (_supervisor, pulls) => {
    cluster.raft.isolate(nodeId);
    await cluster.time.advance(2 * nodeLeaseMs);
    assertEquals(state.nodes.pullOwner("ticks", 0)?.nodeId, nodeId);
    assertEquals(pulls(), 0);
    cluster.raft.heal();
    await cluster.passUntil(() => pulls() === 1);
  });
});

Deno.test("PullSupervisor.commit() commits offsets of owned partitions after another node joined and left", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const { nodes, offsets } = replicated.state;
  await pulling(cluster, 1, async (supervisor) => {
    const { generation } = nodes;
    const { node } = nodeNamed(50);
    await Promise.all([
      replicated.change("come", { registerNode: { node } }),
      replicated.change("go", {
        deregisterNode: { nodeId: 50, registrationId: "registration" },
      }),
      supervisor.commit([
        {
          sourceId: "ticks",
          partition: 0,
          offset: 7n,
          hold: undefined,
          epoch: 0,
        },
      ]),
    ]);
    assert(nodes.generation > generation);
    assertEquals(offsets.get("ticks", 0)?.offset, 7n);
  });
});

Deno.test("PullSupervisor.commit() leaves the offset of a connector's partition to its new owner", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const { nodes, offsets } = replicated.state;
  const sourceId = "orders/read";
  const partitions = [0, 1, 2, 3, 4, 5, 6, 7];
  const locals: LocalSource[] = [];
  const work = async (supervisor: PullSupervisor) => {
    locals.push({
      sourceId,
      key: sourceId,
      url: "kafka",
      partitions: partitions.length,
      trouble: undefined,
      usefulBytes: 1,
      messageBytesMax: 1,
      read: () => Promise.reject(new ConveyorError(Code.Unavailable, "away")),
      mayLog: () => false,
      keepFor: () => {},
    });
    // The first look begins the pulls. The second forgets the sources that no node pulls.
    for (const _look of [1, 2]) {
      supervisor.changed();
      await cluster.time.advance(pullLookMs);
    }
    const { node } = nodeNamed(50);
    await replicated.change("come", { registerNode: { node } });
    await supervisor.commit(
      partitions.map((partition) => ({
        sourceId,
        partition,
        offset: 7n,
        hold: undefined,
        epoch: 0,
      })),
    );
    const owned = partitions.filter((at) =>
      nodes.pullOwner(sourceId, at)?.nodeId === 1
    );
    assert(owned.length > 0 && owned.length < partitions.length);
    assertEquals(partitions.filter((at) => offsets.get(sourceId, at)), owned);
  };
  await pulling(cluster, 1, work, undefined, locals);
});

Deno.test("an idle assignment gets no look until its record, its pipeline or a service changes", async () => {
  await using cluster = await StateCluster.start(1);
  let looks = 0;
  const looksAfter = async (change: () => void, ms: number) => {
    looks = 0;
    change();
    await cluster.time.advance(ms);
    return looks;
  };
  await pulling(cluster, 1, async (supervisor) => {
    await cluster.time.advance(ownershipsLookMs);
    const key = assignmentKey({ sourceId: "ticks", partition: 0 });
    assertEquals(
      [
        await looksAfter(() => supervisor.checkpointSaved("other"), 10_000),
        await looksAfter(
          () => supervisor.checkpointSaved(key),
          ownershipsLookMs,
        ),
        // The check of the pulls has one look before it, and one after it.
        await looksAfter(() => supervisor.servicesChanged(), pullLookMs),
        await looksAfter(() => supervisor.changed("ticks"), pullLookMs),
      ],
      [0, 1, 2, 1],
    );
  }, () => {
    looks++;
    return [];
  });
});

Deno.test("the pull of an idle assignment ends one look after its lease", async () => {
  await using cluster = await StateCluster.start(3, steadyLead);
  const nodeId = await cluster.follower();
  const { nodes, checkpoints } = cluster.node(nodeId).replicated.state;
  await pulling(cluster, nodeId, async (supervisor, pulls) => {
    await cluster.passUntil(() => checkpoints.size > 0);
    await cluster.time.advance(ownershipsLookMs);
    cluster.raft.isolate(nodeId);
    const { registrationId } = nodes.list()[0]!;
    while (supervisor.leaseLeftMs(registrationId) > 0) {
      assertEquals(pulls(), 1);
      await cluster.time.advance(supervisor.leaseLeftMs(registrationId));
    }
    await cluster.time.advance(pullLookMs);
    assertEquals(pulls(), 0);
    cluster.raft.heal();
  });
});
