/**
 * Goal: a cluster with --peers changes to founders under load and keeps its names, and then heals
 * after a lost directory. Method: routers as processes, which are restarted one by one while a source pushes.
 * No leak checks: grpc-js may still dial a router that is gone.
 */
import { assertEquals } from "@std/assert";
import { AckStatus, AdminClient, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { Pods } from "../../../fixtures/routers/pods.ts";
import { RouterNode } from "../../../fixtures/routers/router_cluster.ts";
import { line } from "../../../fixtures/routers/router_setup.ts";
import { until } from "../../../fixtures/time/until.ts";
import { deno, Load } from "../../../update/rolling_update.ts";

Deno.test({
  name:
    "a cluster with --peers gets founders under load, loses a directory, and heals",
  sanitizeOps: false,
  sanitizeResources: false,
}, async () => {
  await using pods = new Pods(3);
  await using running = new AsyncDisposableStack();
  const peers = pods.all.map(({ id, raft }) => `${id}=${raft}`).join();
  const portOf = (address: string) => Number(address.split(":").at(-1));
  const nodes = pods.all.map(({ id, url, raft }) =>
    running.adopt(
      new RouterNode(
        id,
        pods.folder,
        [portOf(url), portOf(raft)],
        ["--peers", peers],
      ),
      (node) => node.kill(),
    )
  );
  for (const node of nodes) node.start({ deno });
  for (const node of nodes) await node.ready();

  const urls = nodes.map(({ url }) => url), load = new Load();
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
  const flows = async (): Promise<void> => {
    const { size } = load.acked;
    await until(() => load.acked.size > size + 500);
  };

  // A StatefulSet begins with its last pod.
  for (const node of nodes.toReversed()) {
    await flows();
    assertEquals(await node.stop(), 0);
    await pods.start(node.id);
  }
  await pods.hasMembers(1, "1@1 2@2 3@3");
  await pods.loseVolume(1);
  await flows();
  await pods.start(1);
  await pods.hasMembers(1, "2@2 3@3 4@1");
  // The new router has a working vote, and takes the records.
  await pods.pod(2).kill();
  await flows();
  load.end();
  await pushing;
  assertEquals(BigInt(load.acked.size), load.given);
  assertEquals([...load.acked.difference(load.written)], []);
});
