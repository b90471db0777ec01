/**
 * Goal: no record reaches a wrong service or is missing, while services swap their addresses. Method: three routers, a
 * sidecar, and two processes with a sink and a source each. Both processes are killed, and each starts at the other's
 * ports. The second one starts only when a router has called the first in its place. Routers are killed too.
 */
import { assertEquals } from "@std/assert";
import { AckStatus, SourceClient } from "@conveyor/grpc";
import { pause } from "../../../lib/base/pause.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { chainOf } from "../../fixtures/routers/chains.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import type { NamedPair } from "../../fixtures/services/named_pair.ts";
import { startPair, storedBy } from "../../fixtures/services/pair_process.ts";
import { until } from "../../fixtures/time/until.ts";

const swaps = 20;
const swapsPerRouterKill = 4;
const loopback = { deno: onLoopback };

/** Pushes "shop 1", "shop 2" and so on until `signal` aborts. Resolves with their number when all are acked. */
async function pushOrders(url: string, signal: AbortSignal): Promise<number> {
  await using shop = await SourceClient.connectToSidecar(url, "shop");
  let count = 0;
  while (!signal.aborted) {
    const orders = Array.from(
      { length: 20 },
      () => ({ text: `shop ${++count}` }),
    );
    for (const { status } of await shop.push(orders)) {
      assertEquals(status, AckStatus.Accepted);
    }
    await pause(20, signal);
  }
  return count;
}

async function untilMore(pair: NamedPair, source = pair.source): Promise<void> {
  const stored = () => Deno.readTextFileSync(pair.file);
  const { length } = stored();
  await until(() => stored().includes(`${source} `, length), 100);
}

function missingOf(pair: NamedPair, source: string, count: number): number[] {
  const stored = storedBy(pair).get(source);
  return Array.from({ length: count }, (_, at) => at + 1).filter((number) =>
    !stored?.has(number)
  );
}

function refusalsIn({ nodes }: RouterCluster): number {
  return nodes.flatMap(({ process }) => process.lines)
    .filter((line) => line.includes("has that address now")).length;
}

Deno.test(`two sinks and two sources swap their addresses ${swaps} times`, async () => {
  await using cluster = await RouterCluster.start(3, loopback);
  await using processes = new AsyncDisposableStack();
  const ports = freePorts(4);
  const pairOf = (sink: string, source: string, place: number): NamedPair => ({
    routers: cluster.urls,
    sink,
    source,
    file: `${cluster.folder}/${sink}`,
    ports: place % 2 === 0 ? ports.slice(0, 2) : ports.slice(2),
  });
  const pairsAfter = (swap: number) =>
    [
      pairOf("billing", "left", swap),
      pairOf("archive", "right", swap + 1),
    ] as const;
  const start = async (pair: NamedPair) => processes.use(await startPair(pair));
  const [billing, archive] = pairsAfter(0);
  let running = [await start(billing), await start(archive)];
  for (
    const { source, sink } of [billing, archive, {
      source: "shop",
      sink: "billing",
    }]
  ) {
    await cluster.apply(chainOf(source, [{ source }, { sink }]));
  }
  // After every other swap, the sidecar's address of billing is that of archive.
  await using sidecar = new ServerProcess(["--listen-host", "127.0.0.1"], {
    ...loopback,
    script: "lib/cli/sidecar_main.ts",
    env: {
      SIDECAR_ID: "pod",
      GRPC_PORT: "0",
      CLUSTER_ENDPOINT: cluster.urls.join(),
      LOCAL_SERVICES: `shop=source,billing=sink@127.0.0.1:${billing.ports[0]}`,
    },
  });
  const done = new AbortController();
  processes.defer(() => done.abort());
  const pushed = pushOrders(await sidecar.url(), done.signal);
  pushed.catch(() => {});
  await untilMore(billing, "shop");
  await Promise.all([untilMore(billing), untilMore(archive)]);
  const assertNoStrays = (): void => {
    assertEquals([...storedBy(billing).keys()].sort(), ["left", "shop"]);
    assertEquals([...storedBy(archive).keys()], ["right"]);
  };

  for (let swap = 1; swap <= swaps; swap++) {
    const pairs = pairsAfter(swap);
    const [first, second] = swap % 4 < 2 ? pairs : pairs.toReversed();
    await Promise.all(running.map((each) => each[Symbol.asyncDispose]()));
    if (swap % swapsPerRouterKill === 0) {
      const node = cluster.nodes[swap / swapsPerRouterKill % 3]!;
      await cluster.restart([node], loopback);
    }
    const refusals = refusalsIn(cluster);
    running = [await start(first!)];
    await until(() => refusalsIn(cluster) > refusals);
    await untilMore(first!);
    running.push(await start(second!));
    await untilMore(second!);
    if (swap % 2 === 0) await untilMore(billing, "shop");
    assertNoStrays();
  }

  done.abort();
  assertEquals(missingOf(billing, "shop", await pushed), []);
  for (const pair of [billing, archive]) {
    const last = storedBy(pair).get(pair.source)!.values().reduce((a, b) =>
      Math.max(a, b)
    );
    assertEquals(missingOf(pair, pair.source, last), []);
  }
  assertNoStrays();
});
