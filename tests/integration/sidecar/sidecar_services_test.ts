/**
 * Goal: a sidecar offers its pod what a router offers its services: idempotency keys for sinks, stages that
 * consumers pull from, metrics and health. It also reports its load. Method: a router and a sidecar in this
 * process, real services, and a coordinator that records heartbeats. No leak checks: grpc-js may still
 * be dialling an address that is gone.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { AckStatus, Sidecar, SourceClient } from "@conveyor/grpc";
import { serveSink, serveSource } from "@conveyor/grpc/connector";
import { Code } from "../../../lib/base/errors.ts";
import { onWarning } from "../../../lib/base/log.ts";
import { pause } from "../../../lib/base/pause.ts";
import { RpcServer } from "../../../lib/core/net/rpc/server.ts";
import { discover } from "../../../lib/sidecar/discovery.ts";
import type {
  SidecarCoordinatorMethods,
  SidecarHeartbeatRequest,
} from "../../../proto/messages/sidecar.ts";
import { serviceOf } from "../../../proto/service.ts";
import {
  freePorts,
  neighbouringPorts,
} from "../../fixtures/process/free_ports.ts";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { Consumer, pulledLine } from "../../fixtures/services/consumer.ts";
import { PlainServer, utf8 } from "../../fixtures/services/plain_services.ts";
import { until } from "../../fixtures/time/until.ts";

const local = { address: "127.0.0.1:0", signals: false };

function test(name: string, fn: () => Promise<void>): void {
  Deno.test({ name, sanitizeOps: false, sanitizeResources: false, fn });
}

for (const found of [false, true]) {
  const how = found ? "found by reflection" : "configured";
  test(`a sink in a pod that drops duplicates, ${how}, gets the same idempotency key with each retry`, async () => {
    await using setup = await RouterSetup.start();
    const admin = await setup.admin();
    const { stages: [numbersStage, storeStage], ...rest } = line("store");
    const retry = { maxBackoff: { seconds: 0n, nanos: 100_000_000 } };
    await admin.createPipeline({
      ...rest,
      stages: [numbersStage!, { ...storeStage!, retry }],
    });
    const [port] = freePorts(1);
    const keys = new Map<number, Set<string>>();
    let calls = 0;
    await using _store = await serveSink(
      {
        write: (record) => {
          const seen = keys.get(numberOf(record)) ?? new Set();
          keys.set(numberOf(record), seen.add(`${record.id?.idempotencyKey}`));
          if (++calls <= 20) throw new Error("not yet");
        },
        capacity: () => ({ exactlyOnce: true }),
      },
      { address: `127.0.0.1:${port}`, id: "store", signals: false },
    );
    await using sidecar = new Sidecar({
      sidecarId: "pod-1",
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      ...found ? { discovery: { startPort: port!, endPort: port! } } : {
        services: [{
          name: "store",
          type: "sink",
          url: `http://127.0.0.1:${port}`,
          exactlyOnce: true,
        }],
      },
    });
    const { grpc } = await sidecar.start();
    await using source = await SourceClient.connectToSidecar(
      `http://${grpc}`,
      "numbers",
    );
    await source.push(numbers(50));
    assertEquals(keys.size, 50);
    assert(calls > 50);
    const all = [...keys.values()];
    assert(all.every(({ size }) => size === 1), "a key changed");
    assertEquals(new Set(all.flatMap((each) => [...each])).size, 50);
    assert(!all.some((each) => each.has("")), "a record came without a key");
  });
}

test("a sidecar reports a write without an answer, unless its sink drops repeats", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).createPipeline(line("store"));
  for (const exactlyOnce of [true, false]) {
    await using store = await new PlainServer().stores().listen();
    store.failOnce(Code.DeadlineExceeded);
    await using sidecar = new Sidecar({
      sidecarId: `pod-${exactlyOnce}`,
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      services: [{ name: "store", type: "sink", url: store.url, exactlyOnce }],
    });
    const url = `http://${(await sidecar.start()).grpc}`;
    await using source = await SourceClient.connectToSidecar(url, "numbers");
    let told = 0;
    const stop = onWarning((text) => told += +/^Write got no/.test(text));
    await source.push([{
      ...numbers(1, exactlyOnce ? 1 : 2)[0]!,
      key: utf8("a"),
    }]).finally(stop);
    assertEquals([store.texts.length, told], [1, exactlyOnce ? 0 : 1]);
  }
});

test("consumers pull the output of a pod from a router, and the source gets its acks when they acknowledge", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await admin.createPipeline(pulledLine());
  await using sidecar = new Sidecar({
    sidecarId: "pod-1",
    routers: setup.url,
    grpcAddr: "127.0.0.1:0",
    services: [{ name: "numbers", type: "source" }],
  });
  const { grpc } = await sidecar.start();
  await using source = await SourceClient.connectToSidecar(
    `http://${grpc}`,
    "numbers",
  );
  let acked = false;
  const pushed = source.push(numbers(100)).then((outcomes) => {
    acked = true;
    return outcomes;
  });
  await using consumer = await Consumer.connect(setup.url);
  const pulled: number[] = [];
  while (pulled.length < 100) {
    assert(!acked);
    const batch = (await consumer.next())!;
    pulled.push(...batch.records.map(numberOf));
    await consumer.acknowledge(batch);
  }
  assertEquals(
    pulled.toSorted((a, b) => a - b),
    numbers(100).map((_, n) => n + 1),
  );
  const outcomes = await pushed;
  assert(outcomes.every(({ status }) => status === AckStatus.Accepted));
});

test("a sidecar serves metrics and health over HTTP like a router", async () => {
  await using setup = await RouterSetup.start();
  await using store = await serveSink(() => {}, {
    address: "127.0.0.1:0",
    signals: false,
  });
  const admin = await setup.admin();
  await admin.createPipeline(line("store"));
  await using sidecar = new Sidecar({
    sidecarId: "pod-1",
    routers: setup.url,
    grpcAddr: "127.0.0.1:0",
    httpAddr: "127.0.0.1:0",
    services: [{ name: "store", type: "sink", url: `http://${store.address}` }],
  });
  const { grpc, http } = await sidecar.start();
  const read = async (path: string): Promise<string> =>
    await (await fetch(`http://${http}${path}`)).text();
  assertEquals(await read("/healthz"), "alive\n");
  assertEquals(await read("/readyz"), "ready\n");
  await using source = await SourceClient.connectToSidecar(
    `http://${grpc}`,
    "numbers",
  );
  await source.push(numbers(10));
  const metrics = await read("/metrics");
  assertMatch(metrics, /^conveyor_records_accepted_total 10$/m);
  assertMatch(
    metrics,
    /^conveyor_pod_service_healthy\{service="store",.*\} 1$/m,
  );
  assertMatch(metrics, /^process_cpu_seconds_total [\d.]+$/m);
});

test("heartbeats of a sidecar contain its processor and memory usage", async () => {
  const beats: SidecarHeartbeatRequest[] = [];
  await using server = new RpcServer(undefined, () => {});
  const address = await server.add(
    serviceOf<SidecarCoordinatorMethods>(
      "conveyor.sidecar.SidecarCoordinator",
    ),
    {
      registerSidecar: () => ({ success: true, registrationId: "r" }),
      heartbeat: (beat) => {
        beats.push(beat);
        return { acknowledged: true };
      },
    },
  ).listen("127.0.0.1:0");
  await using sidecar = new Sidecar({
    sidecarId: "pod-1",
    routers: `http://${address}`,
    grpcAddr: "127.0.0.1:0",
    settings: { heartbeatIntervalMs: 20, drainTimeoutMs: 100 },
  });
  await sidecar.start();
  await until(() => {
    // Enough work to show up in the usage.
    let sum = 0;
    for (let n = 0; n < 1e6; n++) sum += Math.sqrt(n + sum);
    return Promise.resolve(
      beats.some(({ load }) => load!.cpuUsage > 0 && load!.memoryUsage > 0),
    );
  });
  for (const { load } of beats) {
    assert(load!.cpuUsage >= 0 && load!.cpuUsage <= 1);
    assert(load!.memoryUsage > 0 && load!.memoryUsage < 1);
  }
});

for (const found of [false, true]) {
  const how = found ? "found by reflection" : "configured";
  test(`a source in the pod, ${how}, is pulled from its committed offset, and acknowledged`, async () => {
    await using setup = await RouterSetup.start();
    const admin = await setup.admin();
    await admin.createPipeline(line("store"));
    const [first, second] = neighbouringPorts();
    const stored: number[] = [];
    const acked = new Set<bigint>();
    const asked: bigint[] = [];
    let last = 100;
    await using _store = await serveSink(
      (record) => void stored.push(numberOf(record)),
      { address: `127.0.0.1:${first}`, id: "store", signals: false },
    );
    await using _numbers = await serveSource(
      {
        async *pull({ sourceId, positions, signal }) {
          const from = positions.get(0) ?? 1n;
          asked.push(from);
          for (
            const { id, payload } of numbers(last, 1).slice(Number(from) - 1)
          ) {
            yield { id: { ...id, sourceId }, payload };
          }
          await aborted(signal);
        },
        acknowledge: (acks) => {
          for (const { recordId } of acks) acked.add(recordId!.sequenceNumber);
        },
      },
      { address: `127.0.0.1:${second}`, id: "numbers", signals: false },
    );
    const sidecarOf = (sidecarId: string): Sidecar =>
      new Sidecar({
        sidecarId,
        routers: setup.url,
        grpcAddr: "127.0.0.1:0",
        settings: { heartbeatIntervalMs: 400 },
        ...found ? { discovery: { startPort: first, endPort: second } } : {
          services: [
            { name: "store", type: "sink", url: `http://127.0.0.1:${first}` },
            {
              name: "numbers",
              type: "source",
              url: `http://127.0.0.1:${second}`,
            },
          ],
        },
      });
    {
      await using sidecar = sidecarOf("pod-1");
      await sidecar.start();
      await until(() => Promise.resolve(acked.size === 100));
    }
    assertEquals(stored, Array.from({ length: 100 }, (_, n) => n + 1));
    last = 120;
    await using again = sidecarOf("pod-2");
    await again.start();
    await until(() => Promise.resolve(acked.size === 120));
    assertEquals(stored.length, 120);
    assertEquals([asked[0], asked.at(-1)], [1n, 101n]);
  });
}

test("after a reset of the offset, a running source in the pod is pulled again from there", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).createPipeline(line("store"));
  const stored: number[] = [];
  const asked: bigint[] = [];
  await using store = await serveSink(
    (record) => void stored.push(numberOf(record)),
    local,
  );
  await using ticks = await serveSource(async function* (
    { sourceId, positions, signal },
  ) {
    const from = positions.get(0) ?? 1n;
    asked.push(from);
    for (let next = Number(from); !signal.aborted; next++) {
      const { id, payload } = numbers(1, next)[0]!;
      yield { id: { ...id, sourceId }, payload };
      await pause(5, signal);
    }
  }, local);
  await using sidecar = new Sidecar({
    sidecarId: "pod-1",
    routers: setup.url,
    grpcAddr: "127.0.0.1:0",
    settings: { heartbeatIntervalMs: 400 },
    services: [
      { name: "store", type: "sink", url: `http://${store.address}` },
      { name: "numbers", type: "source", url: `http://${ticks.address}` },
    ],
  });
  await sidecar.start();
  const checkpoints = await setup.checkpoints();
  const offset = async () =>
    (await checkpoints.committedPositions("numbers")).get(0)?.offset ?? 0n;
  await until(async () => await offset() > 50n);
  await checkpoints.resetOffset("numbers", 20n);
  await until(async () => await offset() > 100n);
  assertEquals(asked, [1n, 20n]);
  const times = [19, 20, 50].map((each) =>
    stored.filter((number) => number === each).length
  );
  assertEquals(times, [1, 2, 2]);
});

test("a source in the pod is pulled only while a pipeline takes its records", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  let pulls = 0;
  let open = 0;
  await using store = await serveSink(() => {}, local);
  // deno-lint-ignore require-yield -- it has no records
  await using numbersSource = await serveSource(async function* ({ signal }) {
    pulls++;
    open++;
    await aborted(signal);
    open--;
  }, local);
  await using sidecar = new Sidecar({
    sidecarId: "pod-1",
    routers: setup.url,
    grpcAddr: "127.0.0.1:0",
    settings: { heartbeatIntervalMs: 400 },
    services: [
      { name: "store", type: "sink", url: `http://${store.address}` },
      {
        name: "numbers",
        type: "source",
        url: `http://${numbersSource.address}`,
      },
    ],
  });
  await sidecar.start();
  assertEquals(pulls, 0);
  await admin.createPipeline(line("store"));
  await until(() => Promise.resolve(open === 1));
  await admin.disablePipeline("line");
  await until(() => Promise.resolve(open === 0));
  assertEquals(pulls, 1);
});

test("a router on a port that is probed for services is not taken for a source", async () => {
  await using setup = await RouterSetup.start();
  const port = Number(new URL(setup.url).port);
  const found = await discover(
    { host: "127.0.0.1", startPort: port, endPort: port },
    new Set(),
  );
  assertEquals(found, new Map([[port, []]]));
});

async function aborted(signal: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  signal.addEventListener("abort", () => resolve(), { once: true });
  if (!signal.aborted) await promise;
}
