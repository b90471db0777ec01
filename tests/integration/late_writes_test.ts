/**
 * Goal: the write of a router that dies is not silent, although its target applies it after those of the next owner.
 * Method: three routers send numbers to an HTTP server that keeps the last one. The server delays one request.
 */
import { assert, assertEquals } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import { onLoopback } from "../fixtures/routers/hosted_router.ts";
import {
  RouterCluster,
  type RouterNode,
} from "../fixtures/routers/router_cluster.ts";
import { until } from "../fixtures/time/until.ts";

const delayed = 30, count = delayed + 1;

/** Resolves with the numbers in the order in which the server has applied them, once `isOver` holds. */
async function appliedAfterKill(
  flags: readonly string[],
  isOver: (applied: readonly number[], log: string) => boolean,
): Promise<readonly number[]> {
  await using cluster = await RouterCluster.start(3, { deno: onLoopback }, [
    "--connector-hosts=*",
    ...flags,
  ]);
  const applied: number[] = [], reached = Promise.withResolvers<void>();
  const killed = Promise.withResolvers<void>();
  let isLateApplied = false, isKilled = false;
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const { n } = await request.json();
      if (n === delayed && !isKilled) {
        reached.resolve();
        await killed.promise;
        return new Response();
      }
      applied.push(n);
      if (n === count && !isLateApplied) applied.push(delayed);
      isLateApplied ||= n === count;
      return new Response();
    },
  );
  await cluster.apply(`
    id: numbers
    enabled: true
    stages:
      - { id: read, connector: { generate: { rate: 20, count: ${count} } } }
      - id: store
        connector: { http: { url: "http://127.0.0.1:${server.addr.port}" } }
        retry: { attempt_timeout: 3s }
    edges: [read -> store]`);
  try {
    await reached.promise;
    await (await readerOf(cluster)).kill();
    isKilled = true;
  } finally {
    killed.resolve();
  }
  const log = () =>
    cluster.nodes.flatMap((node) => node.runs ? node.process.lines : []).join();
  await until(() => isLateApplied && isOver(applied, log()));
  const { stdout } = await cluster.ctl("gaps", "-o", "json");
  assertEquals(JSON.parse(stdout), []);
  return applied;
}

async function readerOf({ nodes }: RouterCluster): Promise<RouterNode> {
  for (;;) {
    for (const node of nodes) {
      await using admin = await AdminClient.connect(node.url);
      const pulls = Object.entries(await admin.metrics())
        .some(([name, value]) => /^conveyor_pulls\b/.test(name) && value > 0);
      if (pulls) return node;
    }
  }
}

Deno.test("the next owner reads again what a killed router may have overwritten", async () => {
  const applied = await appliedAfterKill(
    [],
    (applied, log) =>
      log.includes("Reading records again") && applied.at(-1) === count,
  );
  assert(applied.lastIndexOf(delayed) > applied.indexOf(count) + 1);
});

Deno.test("with --on-late-write log, the next owner warns and reads nothing again", async () => {
  const applied = await appliedAfterKill(
    ["--on-late-write", "log"],
    (_, log) => log.includes("A write may have arrived after its partition"),
  );
  assertEquals(applied.slice(applied.indexOf(count)), [count, delayed]);
});
