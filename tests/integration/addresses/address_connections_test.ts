/**
 * Goal: the calls to an address reach all pods that are fit, and no others. Method: real servers, behind a TCP proxy
 * that gives each connection to the next pod, or behind a name.
 */
import { assertEquals } from "@std/assert";
import type { PipelineStage } from "@conveyor/grpc";
import { systemClock } from "../../../lib/base/clock.ts";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { pause } from "../../../lib/base/pause.ts";
import {
  branchAgeMs,
  branchIdleMs,
  connectionsMax,
  Link,
} from "../../../lib/router/hosting/addresses/link.ts";
import { healthAt } from "../../../lib/router/hosting/addresses/service_health.ts";
import { ChannelPool } from "../../../lib/core/net/channel_pool.ts";
import type { CallLimits } from "../../../lib/core/flow/ports.ts";
import { HealthCheckResponseServingStatus as Status } from "../../../proto/messages/health.ts";
import { rawMethod } from "../../../proto/service.ts";
import { healthService, sinkService } from "../../../proto/services.ts";
import { NameServer } from "../../fixtures/net/name_server.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { RouterSetup } from "../../fixtures/routers/router_setup.ts";
import { PlainServer, utf8 } from "../../fixtures/services/plain_services.ts";
import { until } from "../../fixtures/time/until.ts";

const texts = Array.from({ length: 60 }, (_, at) => `${at}`).sort();
const { signal } = new AbortController();
const { writeBatch } = sinkService.methods;

function slowStore(): PlainServer {
  const pod = new PlainServer().stores();
  pod.before = () => pause(30);
  return pod;
}

function refuse(code: Code): never {
  throw new ConveyorError(code, "no check");
}

async function balancer(
  setup: RouterSetup,
  pods: PlainServer[],
): Promise<TcpProxy> {
  for (const pod of pods) setup.ownDialed(await pod.listen());
  const proxy = setup.ownDialed(new TcpProxy(0));
  let turn = 0;
  proxy.route = () => pods[turn++ % pods.length]!.port;
  return proxy;
}

/** Applies a pipeline to this sink. The result pushes `texts`, each with its own key. */
async function pipelineTo(
  setup: RouterSetup,
  sink: PipelineStage["sink"],
): Promise<() => Promise<unknown>> {
  await (await setup.admin()).apply({
    id: "p",
    enabled: true,
    stages: [
      { id: "in", source: "numbers" },
      { id: "out", sink, parallelism: 6 },
    ],
    edges: ["in -> out"],
  });
  const source = await setup.source();
  return () =>
    source.push(texts.map(utf8).map((key) => ({ key, payload: key })));
}

Deno.test("pods behind one address share the work, unless they keep state for keys", async () => {
  for (
    const [load_balance, working] of [
      ["least_connections", 3],
      ["consistent_hash", 1],
    ] as const
  ) {
    await using setup = await RouterSetup.start();
    const pods = [slowStore(), slowStore(), slowStore()];
    const { url } = await balancer(setup, pods);
    const push = await pipelineTo(setup, { url, load_balance });
    await push();
    assertEquals(pods.flatMap((pod) => pod.texts).sort(), texts);
    assertEquals(pods.filter((pod) => pod.most > 0).length, working);
  }
});

Deno.test("a pod behind the address that is not serving gets no records", async () => {
  await using setup = await RouterSetup.start();
  const pods = [slowStore(), slowStore(), slowStore().withHealth()];
  const { url } = await balancer(setup, pods);
  pods[2]!.health.setAll(false);
  const push = await pipelineTo(setup, { url });
  await push();
  assertEquals(pods.slice(0, 2).flatMap((pod) => pod.texts).sort(), texts);
});

function linkTo({ url }: TcpProxy): Link & AsyncDisposable {
  const link = new Link({
    url,
    newPool: () => new ChannelPool(),
    isFit: async (pool) => await healthAt(pool, url, "", signal) === "healthy",
  });
  return Object.assign(link, { [Symbol.asyncDispose]: () => link.close() });
}

function write(
  link: Link,
  calls: number,
  more: Partial<CallLimits> = {},
): Promise<unknown> {
  const request = writeBatch.request.encode({ batch: { records: [{}] } });
  const limits = { records: 1, signal, timeoutMs: undefined, ...more };
  return Promise.all(
    Array.from(
      { length: calls },
      () => link.call(rawMethod(writeBatch), request, limits),
    ),
  );
}

Deno.test("a Link bounds its connections, and closes idle and old ones after their calls", async () => {
  await using pod = await slowStore().listen();
  await using proxy = new TcpProxy(pod.port);
  await using link = linkTo(proxy);
  await Promise.all([write(link, 2, { records: 0 }), write(link, 1)]);
  assertEquals(proxy.accepted, 1, "questions move no call to another pod");
  const incarnation = link.incarnation();
  await write(link, 2 * connectionsMax);
  await until(() => proxy.accepted >= connectionsMax);
  assertEquals(proxy.accepted, connectionsMax);
  const writes = write(link, 3);
  await link.tend(systemClock.monotonicMs() + branchAgeMs);
  await writes;
  await link.tend(systemClock.monotonicMs());
  await until(() => proxy.open === 2);
  await write(link, 3);
  await link.tend(systemClock.monotonicMs() + branchIdleMs + 1);
  await until(() => proxy.open === 2);
  assertEquals(link.incarnation(), incarnation);
});

Deno.test("a Link keeps to one connection once it is pinned", async () => {
  await using pod = await slowStore().listen();
  await using proxy = new TcpProxy(pod.port);
  await using link = linkTo(proxy);
  link.pin();
  await write(link, 3);
  assertEquals(proxy.accepted, 1);
});

Deno.test("a call that a rate has counted waits for no further connection", async () => {
  await using setup = await RouterSetup.start();
  const pods = [slowStore(), slowStore()];
  await using link = linkTo(await balancer(setup, pods));
  await write(link, 1);
  await write(link, 2, { isRated: true });
  assertEquals(pods.map((pod) => pod.batches.length), [3, 0]);
});

Deno.test("a Link does not take the parts of a batch for slow while they wait for each other", async () => {
  await using pod = await slowStore().listen();
  await using proxy = new TcpProxy(pod.port);
  await using link = linkTo(proxy);
  for (const calls of [1, 3]) await write(link, calls, { parts: 10_000 });
  assertEquals(proxy.accepted, 1);
});

Deno.test("a Link works with a server that takes only one connection", async () => {
  await using pod = await slowStore().listen();
  await using proxy = new TcpProxy(pod.port);
  await using link = linkTo(proxy);
  await write(link, 1);
  proxy.route = () => Promise.reject(new Error("full"));
  await write(link, 3);
  assertEquals(pod.batches.length, 4);
});

Deno.test("healthAt() tells a sick replica from a busy one, and from one without checks", async () => {
  const cases: [(service: string) => Status, unknown][] = [
    [() => Status.Serving, "healthy"],
    [(name) => name ? refuse(Code.NotFound) : Status.Serving, "healthy"],
    [(name) => name ? Status.Serving : Status.ServiceUnknown, "healthy"],
    [() => refuse(Code.Unimplemented), "healthy"],
    [() => refuse(Code.ResourceExhausted), "busy"],
    [(name) => name ? Status.Unknown : Status.Serving, "doubtful"],
    [() => refuse(Code.NotFound), "doubtful"],
    [() => refuse(Code.Internal), "doubtful"],
  ];
  for (const [answer, verdict] of cases) {
    await using server = await new PlainServer().add(healthService, {
      check: ({ service }) => ({ status: answer(service) }),
    }).listen();
    await using pool = new ChannelPool();
    assertEquals(
      await healthAt(pool, server.url, "sink", signal),
      verdict,
      `${answer}`,
    );
  }
});

Deno.test("a replica whose check fails gets records only when the healthy one has gone", async () => {
  using names = new NameServer("127.0.0.1");
  names.others = ["127.0.0.2"];
  await using setup = await RouterSetup.start();
  const healthy = setup.ownDialed(await slowStore().listen()),
    { port } = healthy;
  const sick = slowStore().add(healthService, {
    check: () => refuse(Code.PermissionDenied),
  });
  setup.ownDialed(await sick.listen(`127.0.0.2:${port}`));
  const push = await pipelineTo(setup, { url: `http://service.test:${port}` });
  await push();
  assertEquals(healthy.texts.toSorted(), texts);
  await healthy[Symbol.asyncDispose]();
  await push();
  assertEquals(sick.texts.toSorted(), texts);
});

Deno.test("a calm name is not resolved with each check, and a pod that moves is found", async () => {
  using names = new NameServer("127.0.0.1");
  await using setup = await RouterSetup.start();
  let checks = 0;
  const old = slowStore().add(healthService, {
    check: () => (checks++, refuse(Code.Unimplemented)),
  });
  const { port } = setup.ownDialed(await old.listen());
  const push = await pipelineTo(setup, {
    url: `http://service.test:${port}`,
    load_balance: "consistent_hash",
  });
  await push();
  checks = names.lookups = 0;
  await until(() => checks >= 2);
  assertEquals(names.lookups, 0);
  const moved = setup.ownDialed(await slowStore().listen(`127.0.0.2:${port}`));
  names.address = "127.0.0.2";
  await old[Symbol.asyncDispose]();
  await push();
  assertEquals(moved.texts.toSorted(), texts);
});
