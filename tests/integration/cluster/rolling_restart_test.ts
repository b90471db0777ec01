/**
 * Goal: no webhook fails while the routers of a cluster restart one by one. Method: three routers in their own
 * processes, behind a balancer of connections that polls `/readyz`. No sender retries.
 */
import { assert, assertEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { connect, createServer, type Socket } from "node:net";
import { pause } from "../../../lib/base/pause.ts";
import { grpc } from "../../../lib/core/net/runtime/grpc.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterNode } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";

const pollMs = 50, stopDelayMs = 1_000;

/** Passes each connection to the next of `ports`, and leaves open connections alone. */
function balancer(ports: () => readonly number[]) {
  const port = freePort();
  const sockets: Socket[] = [];
  let turn = 0;
  const server = createServer((client) => {
    const to = ports()[turn++ % ports().length];
    if (to === undefined) return client.destroy();
    const router = connect(to, "127.0.0.1");
    for (const [a, b] of [[client, router], [router, client]] as const) {
      sockets.push(a);
      a.on("error", () => {}).on("close", () => b.end()).pipe(b);
    }
  }).listen(port, "127.0.0.1");
  return {
    address: `127.0.0.1:${port}`,
    [Symbol.asyncDispose]: () =>
      new Promise<void>((resolve) => {
        server.close(() => resolve());
        for (const socket of sockets) socket.destroy();
      }),
  };
}

Deno.test("a rolling restart behind a balancer fails no webhook and no call, on new and on kept connections", () =>
  inFolder(async (folder) => {
    const arrived = new Set<string>();
    await using target = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      async (request) => {
        for (const id of (await request.text()).match(/hook-\d+/g) ?? []) {
          arrived.add(id);
        }
        return new Response();
      },
    );
    Deno.writeTextFileSync(
      `${folder}/hooks.yaml`,
      `id: hooks
enabled: true
stages:
  - { id: in, connector: { http: { listen: "\${env:HOOKS}" } } }
  - { id: out, connector: { http: { url: "http://127.0.0.1:${target.addr.port}/" } } }
edges: [in -> out]
`,
    );
    const routers = [1, 2, 3].map((id) => {
      const ports = { grpc: freePort(), http: freePort(), hooks: freePort() };
      const node = new RouterNode(
        id,
        folder,
        [ports.grpc, freePort()],
        [
          `${folder}/hooks.yaml`,
          ...["--http-addr", `127.0.0.1:${ports.http}`],
          ...["--stop-delay-ms", `${stopDelayMs}`, "--require-stages"],
        ],
      );
      return { node, ...ports, isReady: false };
    });
    const peers = routers.map(({ node }) => `${node.id}=${node.raft}`).join();
    const start = ({ node, hooks }: typeof routers[number]) =>
      node.start({ deno: onLoopback, env: { HOOKS: `127.0.0.1:${hooks}` } }, [
        `--peers=${peers}`,
      ]);
    const ready = () => routers.filter(({ isReady }) => isReady);
    await using hooks = balancer(() => ready().map(({ hooks }) => hooks));
    await using calls = balancer(() => ready().map(({ grpc }) => grpc));
    using kept = Deno.createHttpClient({});
    const channel = new grpc.Client(
      calls.address,
      grpc.credentials.createInsecure(),
    );

    const failures: string[] = [], loops: Promise<void>[] = [];
    let isOver = false, sent = 0;
    const repeat = (everyMs: number, step: () => Promise<unknown>) =>
      loops.push((async () => {
        for (; !isOver; await pause(everyMs)) {
          await step().catch((error) => failures.push(`${error}`));
        }
      })());
    const post = async (init: RequestInit & { client?: Deno.HttpClient }) => {
      const request = { ...init, method: "POST", body: `"hook-${sent++}"` };
      const answer = await fetch(`http://${hooks.address}/`, request);
      assertEquals(await answer.json(), { accepted: 1 });
    };
    const check = () =>
      new Promise((resolve, reject) =>
        channel.makeUnaryRequest(
          "/grpc.health.v1.Health/Check",
          (bytes) => bytes,
          (bytes) => bytes,
          Buffer.alloc(0),
          (error) => error ? reject(error) : resolve(undefined),
        )
      );
    try {
      // A majority stores the pipeline without the last router.
      const [first] = routers.slice(0, 2).map(start);
      await first!.line("Pipeline files applied");
      start(routers[2]!);
      for (const router of routers) {
        repeat(pollMs, async () => {
          router.isReady = await fetch(`http://127.0.0.1:${router.http}/readyz`)
            .then((answer) => answer.text()).catch(() => {}) === "ready\n";
        });
      }
      await until(() => ready().length === 3);
      repeat(10, () => post({ headers: { connection: "close" } }));
      repeat(10, () => post({ client: kept }));
      repeat(10, check);
      // One of them is the leader when it stops, as only a stop moves the lead.
      for (const router of routers) {
        assertEquals(await router.node.stop(), 0);
        assert(!router.isReady);
        start(router);
        await until(() => router.isReady);
      }
    } finally {
      isOver = true;
      await Promise.all(loops);
      channel.close();
      for (const { node } of routers) await node.kill();
    }
    assertEquals(failures, []);
    assertEquals(arrived.size, sent);
  }));
