/**
 * Goal: a cluster works if every connection uses TLS with certificates on both sides: nodes, joining nodes,
 * services, a sidecar and clients. Connections without a certificate are refused. Method: `server.ts` and
 * the sidecar in their own processes, with a certificate authority that the runtime does not know. No leak
 * checks: grpc-js may still be dialling a node that is gone.
 */
import { fileURLToPath } from "node:url";
import { assert, assertEquals, assertRejects } from "@std/assert";
import {
  AdminClient,
  ClusterClient,
  CoordinatorClient,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import {
  line,
  numberOf,
  numbers,
} from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

const folder = fileURLToPath(
  new URL("../../fixtures/net/tls/", import.meta.url),
);
const text = (name: string): string => Deno.readTextFileSync(folder + name);
const flags = [
  ...["--tls-cert", `${folder}server.pem`, "--tls-key", `${folder}server.key`],
  ...["--tls-ca", `${folder}ca.pem`, "--tls-client-ca", `${folder}ca.pem`],
];
const tls = {
  caFile: `${folder}ca.pem`,
  certFile: `${folder}client.pem`,
  keyFile: `${folder}client.key`,
};
const connect = { tls, connectTimeoutMs: 30_000 };
const serverTls = {
  cert: text("server.pem"),
  key: text("server.key"),
  clientCa: text("ca.pem"),
};

function test(name: string, fn: (data: string) => Promise<void>): void {
  Deno.test({
    name,
    sanitizeOps: false,
    sanitizeResources: false,
    fn: () => inFolder(fn),
  });
}

test("nodes, services, a sidecar and clients reach each other in a cluster with TLS", async (data) => {
  const ports = freePorts(8);
  const grpcOf = (id: number) => `localhost:${ports[2 * id - 2]}`;
  const raftOf = (id: number) => `localhost:${ports[2 * id - 1]}`;
  await using stack = new AsyncDisposableStack();
  const start = (id: number, ...more: string[]): ServerProcess =>
    stack.use(
      new ServerProcess([
        ...["--node-id", `${id}`, "--data-dir", `${data}/${id}`],
        ...["--listen-addr", grpcOf(id), "--raft-addr", raftOf(id)],
        ...["--http-addr", "off", ...flags, ...more],
      ]),
    );
  const peers = [1, 2, 3].map((id) => `${id}=${raftOf(id)}`).join();
  const nodes = [1, 2, 3].map((id) => start(id, "--peers", peers));
  await Promise.all(nodes.map((node) => node.line("ready")));
  const urls = [1, 2, 3].map((id) => `https://${grpcOf(id)}`);
  await start(
    4,
    ...["--join", grpcOf(2), "--advertise-addr", raftOf(4)],
  ).line("ready");

  const stored = new Set<number>();
  const store = stack.use(
    await serveSink((record) => void stored.add(numberOf(record)), {
      address: "localhost:0",
      signals: false,
      tls: serverTls,
      register: {
        router: urls,
        useTls: true,
        service: { serviceId: "store-1", name: "store" },
        connect,
      },
    }),
  );
  const admin = stack.use(await AdminClient.connect(urls[1]!, connect));
  await admin.createPipeline(line("store"));
  let first = 1;
  // Writes of metadata through a follower are forwarded to the leader.
  for (const url of [...urls, `https://${grpcOf(4)}`]) {
    await using source = await SourceClient.connect(url, "numbers", connect);
    await source.push(numbers(10, first));
    first += 10;
    await until(async () =>
      (await source.resumePositions()).get(0) === BigInt(first)
    );
  }
  assertEquals(stored.size, 40);
  await using cluster = await ClusterClient.connect(urls, connect);
  const { nodes: members } = await cluster.listNodes();
  assertEquals(
    members.map(({ address }) => address).sort(),
    [
      ...[1, 2, 3, 4].map((id) => `https://${raftOf(id)}`),
    ].sort(),
  );

  const pod = stack.use(
    new ServerProcess([...flags, "--listen-host", "localhost"], {
      script: "lib/cli/sidecar_main.ts",
      env: {
        SIDECAR_ID: "pod-1",
        GRPC_PORT: "0",
        CLUSTER_ENDPOINT: urls.join(),
        LOCAL_SERVICES:
          `numbers=source,store=sink@https://${store.address},inner=sink@https://${store.address}`,
      },
    }),
  );
  const podUrl = (await pod.url()).replace("http:", "https:");
  await using source = await SourceClient.connectToSidecar(
    podUrl,
    "numbers",
    connect,
  );
  await source.push(numbers(10, first));
  assertEquals(stored.size, 50);
  assert((await source.resumePositions()).has(0));
  // Routers reach this name only through the sidecar.
  await admin.putPipeline(line("inner"));
  await using routed = await SourceClient.connect(urls, "numbers", connect);
  await routed.push([{ text: "900" }]);
  assert(stored.has(900));
});

test("a router that asks for certificates refuses clients without one, on the gRPC port and on the Raft port", async (data) => {
  const [grpc, raft] = freePorts(2);
  await using node = new ServerProcess([
    ...["--data-dir", data, "--listen-addr", `localhost:${grpc}`],
    ...["--raft-addr", `localhost:${raft}`, "--http-addr", "off", ...flags],
    ...["--advertise-addr", `localhost:${raft}`],
  ]);
  await node.line("ready");
  for (const port of [grpc, raft]) {
    const url = `https://localhost:${port}`;
    const stranger = { tls: { caFile: tls.caFile }, connectTimeoutMs: 500 };
    await assertRejects(async () => {
      await using client = await CoordinatorClient.connect(url, stranger);
      await client.heartbeat({ sidecarId: "pod-1" }, { timeoutMs: 500 });
    });
  }
  await using known = await ClusterClient.connect(
    `https://localhost:${grpc}`,
    connect,
  );
  assertEquals((await known.listNodes()).nodes.length, 1);
});
