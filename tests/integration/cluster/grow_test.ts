/**
 * Goal: a router that was started with the defaults grows into a cluster of three, which survives a restart
 * of all nodes. Method: routers in this process. The first has no flag about other nodes.
 */
import { assertEquals } from "@std/assert";
import {
  AdminClient,
  ClusterClient,
  RouterServer,
  type RouterServerOptions,
} from "@conveyor/grpc";
import { NodeSuffrage } from "../../../proto/messages/cluster.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { line } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("a router with the defaults becomes a cluster of three by --join, and all three restart", () =>
  inFolder(async (folder) => {
    const ports = freePorts(6);
    const optionsOf = (id: number): RouterServerOptions => ({
      nodeId: id,
      grpcAddr: `127.0.0.1:${ports[2 * id - 2]}`,
      raftAddr: `127.0.0.1:${ports[2 * id - 1]}`,
      httpAddr: "",
      dataDir: `${folder}/${id}`,
      ...id > 1 && { join: [`127.0.0.1:${ports[0]}`] },
    });
    const urls = [0, 2, 4].map((at) => `http://127.0.0.1:${ports[at]}`);
    const start = async (id: number): Promise<RouterServer> => {
      const router = new RouterServer(optionsOf(id));
      await router.start();
      return router;
    };
    const routers: RouterServer[] = [];
    const voters = async (): Promise<number> => {
      await using cluster = await ClusterClient.connect(urls);
      const { nodes } = await cluster.listNodes();
      return nodes.filter(({ suffrage }) => suffrage === NodeSuffrage.Voter)
        .length;
    };
    try {
      for (const id of [1, 2, 3]) {
        routers.push(await start(id));
        await until(async () => await voters() === id);
      }
      {
        await using admin = await AdminClient.connect(urls[2]!);
        await admin.createPipeline(line("store"));
      }
      await Promise.all(routers.splice(0).map((router) => router.close()));
      routers.push(...await Promise.all([1, 2, 3].map(start)));
      await using admin = await AdminClient.connect(urls[0]!);
      assertEquals((await admin.listPipelines()).map(({ id }) => id), ["line"]);
    } finally {
      await Promise.all(routers.map((router) => router.close()));
    }
  }));
