/**
 * Goal: every method of every service answers through any node of a cluster, in each order that matters.
 * Method: three routers, each `server.ts` in its own process, and real connectors. The same calls go
 * through a follower and through the leader. A method in the schema that is never called fails the test.
 */
import { assertEquals } from "@std/assert";
import { ClusterClient, Sidecar } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import protobuf from "protobufjs";
import type { NamespaceBase } from "protobufjs";
import { Code } from "../../../lib/base/errors.ts";
import type { RaftTransportMethods } from "../../../proto/messages/cluster.ts";
import { parseContract } from "../../../proto/proto_files.ts";
import { serviceOf } from "../../../proto/service.ts";
import {
  dashboardService,
  foundingService,
  podService,
  sinkService,
} from "../../../proto/services.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { adminWalks } from "./every_method/admin_walks.ts";
import { backupWalks } from "./every_method/backup_walks.ts";
import { type Called, Calls } from "./every_method/calls.ts";
import { clusterWalks, leaderWalk } from "./every_method/cluster_walks.ts";
import { connectors } from "./every_method/connectors.ts";
import { letterWalks } from "./every_method/letter_walks.ts";
import { placementWalks } from "./every_method/placement_walks.ts";
import { progressWalks } from "./every_method/progress_walks.ts";
import { recordWalks } from "./every_method/record_walks.ts";
import { registryWalks } from "./every_method/registry_walks.ts";
import { sidecarWalks } from "./every_method/sidecar_walks.ts";

const raft = serviceOf<RaftTransportMethods>("conveyor.cluster.RaftTransport");
const walks = [
  ...registryWalks,
  ...progressWalks,
  ...adminWalks,
  ...sidecarWalks,
  ...recordWalks,
  ...letterWalks,
  ...clusterWalks,
  ...placementWalks,
  ...backupWalks,
];

Deno.test("every method of every service answers through a follower and through the leader", async (t) => {
  const called: Called = new Map();
  await using cluster = await RouterCluster.start(3, {}, [
    "--http-addr",
    "127.0.0.1:0",
  ]);
  await using store = await serveSink(() => {}, {
    address: "127.0.0.1:0",
    signals: false,
    register: {
      router: cluster.urls,
      service: { serviceId: "store-1", name: "store" },
    },
  });
  const [leads, follows] = await byRole(cluster);
  await using leader = await Calls.of(leads, called);
  await using follower = await Calls.of(follows, called);
  for (const [at, { title, run }] of walks.entries()) {
    await t.step(`${title}, through a follower`, async () => {
      await run(follower, leader, `follower-${at}`);
    });
    await t.step(`${title}, through the leader`, async () => {
      await run(leader, follower, `leader-${at}`);
    });
  }
  await t.step(leaderWalk.title, () => leaderWalk.run(leader, follower, ""));
  await t.step("a router makes a link to its dashboard", async () => {
    await follower.answers(dashboardService.methods.createLink, {});
  });
  await t.step("connectors answer without a router", () => connectors(called));
  await t.step("methods between nodes refuse other callers", async () => {
    await using peer = await Calls.of(
      `http://${cluster.nodes[0]!.raft}`,
      called,
    );
    for (const method of Object.values(raft.methods)) {
      await peer.refuses<unknown, unknown>(Code.InvalidArgument, method, {});
    }
  });
  await t.step("a founder greets, and knows its own address", async () => {
    const raftAddr = `127.0.0.1:${freePorts(1)[0]}`,
      address = `http://${raftAddr}`;
    await using founder = new ServerProcess([
      ...[
        "--founders",
        raftAddr,
        "--raft-addr",
        raftAddr,
        "--http-addr",
        "off",
      ],
      ...[
        "--listen-addr",
        "127.0.0.1:0",
        "--data-dir",
        `${cluster.folder}/founder`,
      ],
    ]);
    await founder.url();
    await using peer = await Calls.of(address, called);
    const { greet, join } = foundingService.methods, nodeId = 1n;
    const { run } = await peer.answers(greet, {}, { nodeId, leader: address });
    await peer.answers(join, { address, run, nodeId }, { nodeId });
    await peer.refuses(Code.Aborted, join, { address, run: "other", nodeId });
  });
  await t.step("a sidecar passes a call to its service", async () => {
    const url = `http://${store.address}`;
    await using sidecar = new Sidecar({
      sidecarId: "pod",
      routers: cluster.urls,
      grpcAddr: "127.0.0.1:0",
      services: [{ name: "store", url }],
    });
    await using pod = await Calls.of(
      `http://${(await sidecar.start()).grpc}`,
      called,
    );
    await pod.answers(podService.methods.passCall, {
      sidecarId: "pod",
      serviceName: "store",
      localEndpoint: url,
      path: sinkService.methods.getCapacity.path,
    });
  });
  await t.step("every method of the schema was called", () => {
    const paths = methodPaths(parseContract());
    const unanswered = paths.filter((path) => !called.get(path));
    assertEquals(paths.filter((path) => !called.has(path)), []);
    assertEquals(unanswered, [
      // No process serves it.
      "/conveyor.checkpoint.CheckpointService/NoteTurn",
      // These answer only for a connector that knows times.
      "/conveyor.checkpoint.CheckpointService/ResetSourceToTime",
      "/conveyor.checkpoint.CheckpointService/ResetSourceForSinks",
      ...Object.values(raft.methods).map(({ path }) => path),
      // These answer only for a blocked record.
      "/conveyor.router.DeadLetters/SetAside",
      "/conveyor.router.DeadLetters/GetBlocked",
      // These answer only for a mirror, which needs the servers of the connector tests.
      "/conveyor.router.SourceAdmin/Verify",
      "/conveyor.router.SourceAdmin/Cutover",
      // It answers only for a source with a schedule.
      "/conveyor.router.SourceAdmin/Trigger",
    ]);
  });
});

/** Methods of all services in the schema. */
function methodPaths(namespace: NamespaceBase): string[] {
  return namespace.nestedArray.flatMap((part) =>
    part instanceof protobuf.Service
      ? part.methodsArray.map(({ name }) =>
        `/${part.fullName.slice(1)}/${name}`
      )
      : "nestedArray" in part
      ? methodPaths(part as NamespaceBase)
      : []
  );
}

/** The leader, and one of its followers. */
async function byRole(
  { nodes, urls }: RouterCluster,
): Promise<[leader: string, follower: string]> {
  await using members = await ClusterClient.connect(urls);
  const { leader } = await members.listNodes();
  const isLeader = ({ id }: { id: number }) => BigInt(id) === leader?.nodeId;
  return [
    nodes.find(isLeader)!.url,
    nodes.find((node) => !isLeader(node))!.url,
  ];
}
