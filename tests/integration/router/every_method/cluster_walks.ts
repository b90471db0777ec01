/** ClusterService, health, reflection and ping. */
import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { NodeSuffrage } from "../../../../proto/messages/cluster.ts";
import {
  HealthCheckResponseServingStatus as ServingStatus,
  type HealthMethods,
} from "../../../../proto/messages/health.ts";
import type { ServerReflectionMethods } from "../../../../proto/messages/reflection.ts";
import { serviceOf } from "../../../../proto/service.ts";
import { clusterService } from "../../../../proto/services.ts";
import { freePorts } from "../../../fixtures/process/free_ports.ts";
import { until } from "../../../fixtures/time/until.ts";
import type { Calls } from "./calls.ts";
import type { Walk } from "./walk.ts";

const cluster = clusterService.methods;
const { methods: health } = serviceOf<HealthMethods>("grpc.health.v1.Health");

async function leads(calls: Calls): Promise<boolean> {
  const { nodeId, leader } = await calls.answers(cluster.status, {});
  return nodeId === leader?.nodeId;
}

export const clusterWalks: readonly Walk[] = [
  {
    title: "health, reflection and status of a server",
    run: async (here) => {
      const status = ServingStatus.Serving;
      await here.answers(health.check, {}, { status });
      await here.answers(health.watch, {}, { status });
      await here.answers(health.list, {}, { statuses: { "": { status } } });
      await here.refuses(Code.NotFound, health.check, { service: "none" });
      for (const version of ["v1", "v1alpha"]) {
        const { methods } = serviceOf<ServerReflectionMethods>(
          `grpc.reflection.${version}.ServerReflection`,
        );
        await here.answers(
          methods.serverReflectionInfo,
          { fileContainingSymbol: "grpc.health.v1.Health" },
          { fileDescriptorResponse: {} },
        );
      }
    },
  },
  {
    title: "only the leader accepts commands, read requests and leases",
    run: async (here) => {
      const requestId = crypto.getRandomValues(new Uint8Array(16));
      const unknown = { requestId, command: new Uint8Array([0xff]) };
      const leases = { leases: [{ kind: 1, id: "none", registrationId: "x" }] };
      await here.refuses(Code.InvalidArgument, cluster.propose, {});
      if (!await leads(here)) {
        await here.refuses(Code.Unavailable, cluster.propose, unknown);
        await here.refuses(Code.Unavailable, cluster.readIndex, {});
        await here.refuses(Code.Unavailable, cluster.renewLeases, leases);
        return;
      }
      // An unknown command is committed too: it changes nothing.
      const { index } = await here.answers(cluster.propose, unknown);
      await here.answers(cluster.propose, unknown, { index });
      const { index: readable } = await here.answers(cluster.readIndex, {});
      assert(readable >= index);
      await here.answers(cluster.renewLeases, leases, { outcomes: [3] });
    },
  },
  {
    title: "a node is added, promoted and removed",
    run: async (here, there) => {
      const nodeId = 4n;
      const node = { nodeId };
      const [port] = freePorts(1);
      const entry = {
        nodeId,
        address: `http://127.0.0.1:${port}`,
        learner: true,
      };
      await here.refuses(Code.InvalidArgument, cluster.addNode, node);
      if (!await leads(here)) {
        await here.refuses(Code.Unavailable, cluster.addNode, entry);
        await here.refuses(Code.Unavailable, cluster.promoteLearner, node);
        await here.refuses(Code.Unavailable, cluster.removeNode, node);
        return;
      }
      await here.refuses(Code.NotFound, cluster.removeNode, node);
      await here.refuses(Code.NotFound, cluster.promoteLearner, node);
      await here.refuses(Code.FailedPrecondition, cluster.addNode, {
        ...entry,
        learner: false,
      });
      await here.answers(cluster.addNode, entry);
      await here.answers(cluster.addNode, entry);
      const listed = async (): Promise<NodeSuffrage | undefined> => {
        const { nodes } = await there.answers(cluster.listNodes, {});
        return nodes.find((each) => each.nodeId === nodeId)?.suffrage;
      };
      await until(async () => await listed() === NodeSuffrage.Learner);
      await here.refuses(Code.FailedPrecondition, cluster.promoteLearner, node);
      await here.answers(cluster.promoteLearner, { nodeId: 1n });
      await here.answers(cluster.removeNode, node);
      await here.answers(cluster.removeNode, node);
      await until(async () => await listed() === undefined);
      await here.refuses(Code.AlreadyExists, cluster.addNode, entry);
    },
  },
];

/** Runs last, because it moves the lead. */
export const leaderWalk: Walk = {
  title: "the lead moves to another node",
  run: async (here, there) => {
    const { nodeId: successor } = await there.answers(cluster.status, {});
    await there.refuses(Code.Unavailable, cluster.transferLeadership, {});
    await here.refuses(Code.NotFound, cluster.transferLeadership, {
      nodeId: 99n,
    });
    await here.answers(
      cluster.transferLeadership,
      { nodeId: successor },
      { leader: { nodeId: successor } },
    );
    await until(() => leads(there));
    await here.refuses(Code.Unavailable, cluster.transferLeadership, {});
    assertEquals(await leads(here), false);
  },
};
