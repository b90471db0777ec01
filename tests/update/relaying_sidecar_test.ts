/**
 * Goal: a sidecar serves what the last release can still send to ReceiveRecords, and loses nothing. Method: a sidecar
 * or a router of that release in its own process, and all others in this process. No leak checks: a connection may
 * still be dialling an address that is gone.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  AdminClient,
  Code,
  ConveyorError,
  CoordinatorClient,
  DeadLetterClient,
  type PodService,
  ReplayStatus,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { dataPlaneService } from "../../lib/router/handlers/data_plane_handler.ts";
import { ServiceType } from "../../proto/messages/sidecar.ts";
import { served } from "../fixtures/net/served.ts";
import { ctl } from "../fixtures/process/ctl.ts";
import { ServerProcess } from "../fixtures/process/server_process.ts";
import {
  lastRelease,
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { HostedRouter, onLoopback } from "../fixtures/routers/hosted_router.ts";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../fixtures/routers/router_setup.ts";
import { until } from "../fixtures/time/until.ts";

const local = { address: "127.0.0.1:0", signals: false };
const producer = { name: "numbers", type: "source" } as const;
const ignore = await releaseMissing(lastRelease) !== undefined;

function test(name: string, fn: () => Promise<void>): void {
  Deno.test({ name, sanitizeOps: false, sanitizeResources: false, fn, ignore });
}

/** Starts a sidecar of this version. Returns its URL. */
async function startPod(
  stack: AsyncDisposableStack,
  routers: string,
  sidecarId: string,
  ...services: PodService[]
): Promise<string> {
  const grpcAddr = "127.0.0.1:0";
  const sidecar = new Sidecar({ sidecarId, routers, grpcAddr, services });
  return `http://${(await stack.use(sidecar).start()).grpc}`;
}

function range(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, at) => first + at);
}

test("records wait for a sink whose sidecar passes no calls, also those that the last release relays, and arrive once", async () => {
  await using setup = await RouterSetup.start();
  await using stack = new AsyncDisposableStack();
  const admin = await setup.admin();
  await admin.createPipeline(line("model", "store"));
  // The records of these pipelines wait in a sidecar and in a router of this version.
  for (const id of ["pod", "router"]) {
    const { stages: [from, to], edges } = line("store");
    const stages = [{ ...from!, serviceSelector: { serviceName: id } }, to!];
    await admin.createPipeline({ id, enabled: true, stages, edges });
  }
  const transformed: number[] = [], stored: number[] = [];
  const model = stack.use(
    await serveTransform((record) => {
      transformed.push(numberOf(record));
      return record;
    }, local),
  );
  const store = stack.use(
    await serveSink((record) => void stored.push(numberOf(record)), local),
  );

  // The wire contract lets a sidecar register without traits. It then gets no calls.
  const plain = stack.use(await served(dataPlaneService, {}));
  const coordinator = stack.use(await CoordinatorClient.connect(setup.url));
  await coordinator.register({
    sidecarId: "plain",
    sidecarEndpoint: plain.url,
    heartbeatInterval: { seconds: 60n },
    localServices: [{
      serviceName: "store",
      serviceType: ServiceType.Sink,
      localEndpoint: store.url,
    }],
  });
  const middle = await startPod(
    stack,
    setup.url,
    "middle",
    { name: "model", type: "transform", url: model.url },
    { name: "pod", type: "source" },
  );
  const released = stack.use(
    new ServerProcess(["--listen-host", "127.0.0.1"], {
      package: await packageOf(lastRelease),
      script: "lib/sidecar/main.ts",
      deno: onLoopback,
      env: {
        SIDECAR_ID: "released",
        GRPC_PORT: "0",
        CLUSTER_ENDPOINT: setup.url,
        LOCAL_SERVICES: "numbers=source",
      },
    }),
  );
  const source = stack.use(
    await SourceClient.connectToSidecar(await released.url(), "numbers"),
  );

  const inPod = stack.use(await SourceClient.connectToSidecar(middle, "pod"));
  const atRouter = stack.use(await SourceClient.connect(setup.url, "router"));

  let acked = 0;
  const pushes = [
    source.push(numbers(50)),
    inPod.push(numbers(10, 101)),
    atRouter.push(numbers(10, 111)),
  ].map((push) => push.then(() => acked++));
  const problem =
    /sink "store" is behind a sidecar, which passes no calls.*sidecar "plain"/;
  // "line" waits in the flow of "middle" only if its records were relayed. A call would have returned them.
  const places = {
    line: "sidecar middle",
    pod: "sidecar middle",
    router: "router 1",
  };
  for (const [id, place] of Object.entries(places)) {
    await until(async () => {
      const { stdout } = await ctl(["problems", id, "--router", setup.url]);
      return problem.test(stdout) && stdout.includes(place);
    });
  }
  assertEquals([stored, acked], [[], 0]);

  await startPod(stack, setup.url, "last", {
    name: "store",
    type: "sink",
    url: store.url,
  });
  await Promise.all(pushes);
  await source.push(numbers(50, 51));
  assertEquals(stored.filter((number) => number <= 100), range(1, 100));
  assertEquals(stored.toSorted((a, b) => a - b), range(1, 120));
  assertEquals(transformed, range(1, 100));
});

test("a sidecar refuses the replay that a router of the last release hands over, and the dead letter stays", async () => {
  await using released = await HostedRouter.start({
    package: await packageOf(lastRelease),
  });
  await using stack = new AsyncDisposableStack();
  const router = released.url;
  const admin = stack.use(await AdminClient.connect(router));
  const letters = stack.use(await DeadLetterClient.connect(router));
  await admin.createPipeline(line("store"));
  const stored: number[] = [];
  let isPicky = true;
  const store = stack.use(
    await serveSink((record) => {
      if (isPicky) throw new ConveyorError(Code.InvalidArgument, "not now");
      stored.push(numberOf(record));
    }, local),
  );
  const sink = { name: "store", type: "sink", url: store.url } as const;
  const pod = await startPod(stack, router, "pod", producer, sink);
  const source = await SourceClient.connectToSidecar(pod, "numbers");
  await stack.use(source).push(numbers(1));
  const before = await Array.fromAsync(letters.list());
  assertEquals(before.length, 1);
  isPicky = false;

  // The router selects no service with this label, but placement goes by the name alone.
  const [from, to] = line("store").stages;
  const serviceSelector = { serviceName: "store", labels: { zone: "b" } };
  const stages = [from!, { ...to!, serviceSelector }];
  await admin.putPipeline({ ...line("store"), stages });
  const replay = async () =>
    (await Array.fromAsync(letters.replay({ pipelineId: "line" })))[0]!;
  const refused = await replay();
  assertEquals(refused.status, ReplayStatus.Refused);
  assertStringIncludes(refused.errorMessage, "only routers replay");
  assertEquals(await Array.fromAsync(letters.list()), before);

  await admin.putPipeline(line("store"));
  assertEquals((await replay()).status, ReplayStatus.Settled);
  assertEquals([stored, await Array.fromAsync(letters.list())], [[1], []]);
});
