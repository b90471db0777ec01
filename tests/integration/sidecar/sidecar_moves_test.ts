/**
 * Goal: a sidecar survives dead routers, a lost registration and a broken service in its pod, and stops
 * without losing or repeating a record. Method: routers and pods in real processes, or sidecars in this
 * process with real services. No leak checks: grpc-js may still be dialling an address that is gone.
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import {
  AckStatus,
  AdminClient,
  BackupClient,
  CheckpointClient,
  Code,
  ConveyorError,
  CoordinatorClient,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import {
  type Connector,
  serveSink,
  serveTransform,
} from "@conveyor/grpc/connector";
import { RouterChannel } from "../../../clients/router_channel.ts";
import { RpcServer } from "../../../lib/core/net/rpc/server.ts";
import { creditWindowRecords } from "../../../lib/core/limits.ts";
import { dataPlaneService } from "../../../lib/router/handlers/source/data_plane_handler.ts";
import {
  nameFrom,
  requestIdOf,
} from "../../../lib/router/handlers/request_id.ts";
import { sidecarService } from "../../../proto/services.ts";
import { untilHealth } from "../../fixtures/routers/fake_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { untilPlaced } from "../../fixtures/sidecars/placements.ts";
import { Pod } from "../../fixtures/sidecars/pod.ts";
import { until } from "../../fixtures/time/until.ts";

function test(name: string, fn: () => Promise<void>): void {
  Deno.test({ name, sanitizeOps: false, sanitizeResources: false, fn });
}

const local = { address: "127.0.0.1:0", signals: false };
const heartbeatIntervalMs = 400;

/** A sidecar with services that run in this process. */
function sidecarOf(
  sidecarId: string,
  routers: string | readonly string[],
  services: {
    readonly clean?: Connector;
    readonly store?: Connector;
  },
): Sidecar {
  const { clean, store } = services;
  return new Sidecar({
    sidecarId,
    routers,
    grpcAddr: "127.0.0.1:0",
    services: [
      ...clean
        ? [
          {
            name: "clean",
            type: "transform",
            url: `http://${clean.address}`,
          } as const,
        ]
        : [],
      ...store
        ? [
          {
            name: "store",
            type: "sink",
            url: `http://${store.address}`,
          } as const,
        ]
        : [],
    ],
    settings: { heartbeatIntervalMs },
  });
}

test("a sidecar continues with another router, and registers again if its registration is lost", async () => {
  await using cluster = await RouterCluster.start();
  const stored = new Set<number>();
  await using store = await serveSink(
    (record) => void stored.add(numberOf(record)),
    local,
  );
  await using sidecar = sidecarOf("pod-1", cluster.urls, { store });
  await using source = await SourceClient.connectToSidecar(
    `http://${(await sidecar.start()).grpc}`,
    "numbers",
  );
  await cluster.nodes[0]!.kill();
  {
    await using admin = await AdminClient.connect(cluster.urls.slice(1));
    await admin.createPipeline(line("store"));
  }
  await source.push(numbers(100));
  assertEquals(stored.size, 100);
  const routers = await RouterChannel.connect(cluster.urls.slice(1));
  await using coordinator = new CoordinatorClient(routers);
  await routers.unary(sidecarService.methods.deregisterSidecar, {
    sidecarId: "pod-1",
  });
  await until(async () =>
    (await coordinator.heartbeat({ sidecarId: "pod-1" })).acknowledged
  );
  await untilPlaced(cluster.urls[1]!, "pod-1", "store", true);
  await source.push(numbers(100, 101));
  assertEquals(stored.size, 200);
});

test("a sidecar whose id was taken by another one settles its records and then ends", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await admin.createPipeline(line("store"));
  const stored = new Set<number>();
  const written = Promise.withResolvers<void>();
  const room = Promise.withResolvers<void>();
  await using store = await serveSink(async (record) => {
    stored.add(numberOf(record));
    written.resolve();
    await room.promise;
  }, local);
  await using older = sidecarOf("pod-1", setup.url, { store });
  const ended = assertRejects(() => older.run(), ConveyorError);
  const { grpc } = await older.start();
  await using source = await SourceClient.connectToSidecar(
    `http://${grpc}`,
    "numbers",
  );
  const pushed = source.push(numbers(100));
  await written.promise;
  await using newer = sidecarOf("pod-1", setup.url, { store });
  const at = `http://${(await newer.start()).grpc}`;
  await untilHealth({ address: grpc }, "NotServing", dataPlaneService.name);
  room.resolve();
  const outcomes = await pushed;
  assert(outcomes.every(({ status }) => status === AckStatus.Accepted));
  assertEquals(stored.size, 100);
  const { code, message } = await ended;
  assertEquals(Code[code], "AlreadyExists");
  assertEquals(
    message,
    `Sidecar "pod-1" replaced: ${at} has registered under the same id`,
  );
  await using next = await SourceClient.connectToSidecar(at, "numbers");
  await next.push(numbers(100, 101));
  assertEquals(stored.size, 200);
});

test("a sidecar that is newer than a restored state registers again", async () => {
  await using setup = await RouterSetup.start();
  await using backup = await BackupClient.connect(setup.url);
  const admin = await setup.admin();
  await admin.createPipeline(line("store"));
  const stored = new Set<number>();
  await using store = await serveSink(
    (record) => void stored.add(numberOf(record)),
    local,
  );
  {
    await using before = sidecarOf("pod-1", setup.url, { store });
    await before.start();
    await backup.create("then");
  }
  await using sidecar = sidecarOf("pod-1", setup.url, { store });
  const { grpc } = await sidecar.start();
  await backup.restore("then");
  await using coordinator = await CoordinatorClient.connect(setup.url);
  await using source = await SourceClient.connectToSidecar(
    `http://${grpc}`,
    "numbers",
  );
  const askWhoHasIt = { sidecarId: "pod-1", registrationId: "nobody's" };
  const isBack = until(async () => {
    const { replacedBy } = await coordinator.heartbeat(askWhoHasIt);
    return replacedBy === `http://${grpc}`;
  });
  await Promise.race([isBack, sidecar.run()]);
  await source.push(numbers(100));
  assertEquals(stored.size, 100);
});

test("a sidecar repeats an unanswered registration with the same request id, and later uses a new id", async () => {
  const asked: string[] = [];
  await using server = new RpcServer(undefined, () => {});
  const address = await server.add(sidecarService, {
    registerSidecar: (_, context) => {
      asked.push(nameFrom(requestIdOf(context)));
      if (asked.length % 3 === 0) return { success: true, registrationId: "r" };
      throw new ConveyorError(Code.Internal, "the answer is lost");
    },
    heartbeat: () => ({ acknowledged: false }),
  }).listen("127.0.0.1:0");
  await using sidecar = sidecarOf("pod-1", `http://${address}`, {});
  await sidecar.start();
  await until(() => Promise.resolve(asked.length >= 6));
  const [first, second] = [asked.slice(0, 3), asked.slice(3, 6)];
  assertEquals(new Set(first).size, 1);
  assertEquals(new Set(second).size, 1);
  assert(first[0] !== second[0]);
});

test("the stage of a broken service and its records move to another pod", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await admin.createPipeline(line("clean", "store"));
  const stored = new Set<number>();
  const clean = await serveTransform((record) => record, local);
  await using other = await serveTransform((record) => record, local);
  await using store = await serveSink(
    (record) => void stored.add(numberOf(record)),
    local,
  );
  await using here = sidecarOf("pod-1", setup.url, { clean, store });
  await using there = sidecarOf("pod-2", setup.url, { clean: other });
  await using source = await SourceClient.connectToSidecar(
    `http://${(await here.start()).grpc}`,
    "numbers",
  );
  await source.push(numbers(10));
  await clean.close();
  const pushed = source.push(numbers(100, 11));
  await there.start();
  await pushed;
  assertEquals(stored.size, 110);
});

test("a sidecar settles records in flight at SIGTERM, and its source moves to another pod", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await admin.createPipeline(line("clean", "store"));
  const files = [1, 2].map((pod) => `${setup.dataDir}/${pod}.txt`);
  const [first, second] = files.map((file, at) =>
    setup.own(
      new Pod({
        name: `pod-${at + 1}`,
        routers: [setup.url],
        transforms: ["clean"],
        sinks: { store: file },
        // Otherwise the first pod would take all records before it stops.
        flags: ["--producer-wait-ms", "0"],
      }),
    )
  );
  // A source takes the pod that answers first, so the second pod starts later.
  await first!.start();
  await using source = await SourceClient.connectToSidecar([
    first!.url,
    second!.url,
  ], "numbers");
  await source.push(numbers(1));
  await second!.start();
  let ended: Promise<number | undefined> | undefined;
  // More than the credit of a source, so that some records are left for the other pod.
  const records = 2 * creditWindowRecords;
  let acked = 0;
  await source.pushAll(numbers(records - 1, 2), {
    onOutcome: () => {
      if (++acked >= 2_000) ended ??= first!.sidecar.kill("SIGTERM");
    },
  });
  assertEquals(await ended, 0);
  const texts = await Promise.all(files.map((file) => Deno.readTextFile(file)));
  const [lines, others] = texts.map((text) => text.split("\n").slice(0, -1));
  assertEquals(new Set([...lines!, ...others!]).size, records);
  assertEquals(lines!.length + others!.length, records, "records stored");
  assert(lines!.length >= 2_000 && others!.length > 1);
});

test("with its defaults, a sidecar takes the last records of a producer after SIGTERM", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).createPipeline(line("store"));
  const store = `${setup.dataDir}/store.txt`;
  await using pod = new Pod({
    name: "pod",
    routers: [setup.url],
    sinks: { store },
  });
  await pod.start();
  await using source = await SourceClient.connectToSidecar(pod.url, "numbers");
  await source.push(numbers(1));
  const ended = pod.sidecar.kill("SIGTERM");
  for (const record of numbers(19, 2)) {
    await source.push([record], { timeoutMs: 30_000 });
  }
  await source.close();
  assertEquals(await ended, 0);
  const lines = (await Deno.readTextFile(store)).trimEnd().split("\n");
  assertEquals([lines.length, new Set(lines).size], [20, 20]);
});

test("records pass a sidecar while the whole cluster is down, and their offset is committed when it returns", async () => {
  await using cluster = await RouterCluster.start(1);
  const [node] = cluster.nodes;
  {
    await using admin = await AdminClient.connect(node!.url);
    await admin.createPipeline(line("store"));
  }
  const stored: number[] = [];
  await using store = await serveSink(
    (record) => void stored.push(numberOf(record)),
    local,
  );
  await using sidecar = sidecarOf("pod-1", node!.url, { store });
  await using source = await SourceClient.connectToSidecar(
    `http://${(await sidecar.start()).grpc}`,
    "numbers",
  );
  await source.push(numbers(50));
  await node!.kill();
  await source.push(numbers(50, 51));
  assertEquals(stored.length, 100);
  node!.start();
  await node!.ready();
  await using checkpoints = await CheckpointClient.connect(node!.url);
  await until(async () =>
    (await checkpoints.resumePositions("numbers")).get(0) === 101n
  );
});
