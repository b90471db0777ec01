/**
 * Goal: the services of pods are replicas like any other, for routers and for other pods. Method: a router, sidecars
 * and services in this process. No leak checks: grpc-js may still be dialling an address that is gone.
 */
import {
  assert,
  assertEquals,
  assertMatch,
  assertStringIncludes,
} from "@std/assert";
import {
  AdminClient,
  Code,
  ConveyorError,
  LoadBalanceStrategy,
  type PodService,
  Sidecar,
  type SidecarSettings,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { pause } from "../../../lib/base/pause.ts";
import { callGoalMs } from "../../../lib/core/flow/scheduling/limits.ts";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

const local = { address: "127.0.0.1:0", signals: false };
const producer = { name: "numbers", type: "source" } as const;

function test(name: string, fn: () => Promise<void>, ignore = false): void {
  Deno.test({ name, sanitizeOps: false, sanitizeResources: false, fn, ignore });
}

async function podOf(
  setup: RouterSetup,
  sidecarId: string,
  services: readonly PodService[],
  settings: SidecarSettings = {},
) {
  const sidecar = setup.own(
    new Sidecar({
      sidecarId,
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      services: services.map(({ name, type, url, labels }) => ({
        name,
        type,
        url,
        labels,
      })),
      settings,
    }),
  );
  return { sidecar, url: `http://${(await sidecar.start()).grpc}` };
}

/** A service that notes its records in `got`, and then calls `work`. */
async function serviceOf(
  setup: RouterSetup,
  name: string,
  type: "sink" | "transform",
  work = (): unknown => undefined,
) {
  const got: number[] = [];
  const note = async (number: number): Promise<void> => {
    got.push(number);
    await work();
  };
  const server = setup.own(
    type === "sink"
      ? await serveSink((record) => note(numberOf(record)), local)
      : await serveTransform(
        (record) => note(numberOf(record)).then(() => record),
        local,
      ),
  );
  return { name, type, url: `http://${server.address}`, got, server };
}

async function sourceInPod(setup: RouterSetup, ...services: PodService[]) {
  const { url } = await podOf(setup, "shop", [producer, ...services]);
  return setup.own(await SourceClient.connectToSidecar(url, "numbers"));
}

function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, at) => at + 1);
}

for (const caller of ["router", "pod"]) {
  test(`a ${caller} shares records among pods, and repeats none if one stops with its service`, async () => {
    await using setup = await RouterSetup.start();
    const [from, model, to] = line("model", "store").stages;
    const stages = [from!, { ...model!, autoParallelism: true }, to!];
    await (await setup.admin()).createPipeline({
      ...line("model", "store"),
      stages,
    });
    const release = Promise.withResolvers<void>();
    const first = await serviceOf(
      setup,
      "model",
      "transform",
      () => release.promise,
    );
    const second = await serviceOf(setup, "model", "transform");
    const store = await serviceOf(setup, "store", "sink");
    const { sidecar } = await podOf(setup, "first", [first], {
      heartbeatIntervalMs: 400,
    });
    await podOf(setup, "second", [second, store]);
    const source = caller === "pod"
      ? await sourceInPod(setup)
      : await setup.source();
    const pushed = source.push(numbers(700));
    await until(() => first.got.length > 0 && second.got.length > 0);
    const stopped = Promise.all([first.server.close(), sidecar.close()]);
    // The call outlasts a health check, and the time for which a closing server waits.
    await pause(1_000);
    release.resolve();
    await Promise.all([pushed, stopped]);
    assertEquals(store.got, upTo(700));
    assertEquals(first.got.length + second.got.length, 700);
  });
}

test("a sidecar prefers its own pod, obeys selectors, and calls other pods while routers are away", async () => {
  await using setup = await RouterSetup.start();
  const [from, model, to] = line("model", "store").stages;
  const labels = { region: "eu" };
  const stages = [from!, model!, {
    ...to!,
    serviceSelector: { serviceName: "store", labels },
  }];
  await (await setup.admin()).createPipeline({
    ...line("model", "store"),
    stages,
  });
  const near = await serviceOf(setup, "model", "transform");
  const far = await serviceOf(setup, "model", "transform");
  const plain = await serviceOf(setup, "store", "sink");
  const eu = await serviceOf(setup, "store", "sink");
  await podOf(setup, "eu", [far, { ...eu, labels }]);
  const source = await sourceInPod(setup, near, plain);
  await source.push(numbers(50));
  const said = async (word: string) =>
    (await ctl([word, "--router", setup.url])).stdout;
  assertMatch(
    await said("services"),
    /^eu\/store@\S+ +store +sink .* healthy/m,
  );
  assertMatch(
    await said("status"),
    /^line: Stage "store" is served in pods: eu$/m,
  );
  await setup.router.close();
  await near.server.close();
  await source.push(numbers(50, 51));
  await setup.boot(new URL(setup.url).host);
  assertEquals(
    [near.got, far.got.length, plain.got, eu.got],
    [upTo(50), 50, [], upTo(100)],
  );
});

test("another pod helps a transform that is behind in the pod of its source", async () => {
  await using setup = await RouterSetup.start();
  const [from, model, to] = line("model", "store").stages;
  const stages = [from!, { ...model!, autoParallelism: true }, to!];
  await (await setup.admin()).createPipeline({
    ...line("model", "store"),
    stages,
  });
  const far = await serviceOf(setup, "model", "transform");
  const near = await serviceOf(
    setup,
    "model",
    "transform",
    () => far.got.length > 0 || pause(600),
  );
  const store = await serviceOf(setup, "store", "sink");
  await podOf(setup, "far", [far]);
  await (await sourceInPod(setup, near, store)).push(numbers(20));
  assert(far.got.length > 0);
  assertEquals([near.got[0], near.got.length + far.got.length], [1, 20]);
  assertEquals(store.got, upTo(20));
});

test("apply and status say which labels a pod lacks, and records arrive once it has them", async () => {
  await using setup = await RouterSetup.start();
  const store = await serviceOf(setup, "store", "sink");
  const source = await sourceInPod(setup, store);
  const file = `${setup.dataDir}/eu.yaml`;
  await Deno.writeTextFile(
    file,
    `id: eu
enabled: true
stages:
  - { id: in, source: numbers }
  - { id: out, stage_type: sink, service_selector: { service_name: store, labels: { region: eu } } }
edges: [in -> out]
`,
  );
  const run = (...words: string[]) => ctl([...words, "--router", setup.url]);
  const advice = "write +label:region=eu after its type in LOCAL_SERVICES";
  assertStringIncludes((await run("apply", "-f", file)).stderr, advice);
  const pushed = source.push(numbers(1));
  await until(async () => (await run("status", "eu")).stdout.includes(advice));
  await podOf(setup, "eu", [{ ...store, labels: { region: "eu" } }]);
  await pushed;
  assertEquals(store.got, [1]);
});

test("the keys of a dead replica move while routers are away", async () => {
  await using setup = await RouterSetup.start();
  const [from, to] = line("store").stages;
  const serviceSelector = {
    serviceName: "store",
    loadBalance: LoadBalanceStrategy.ConsistentHash,
  };
  await (await setup.admin()).createPipeline({
    ...line("store"),
    stages: [from!, { ...to!, serviceSelector }],
  });
  const near = await serviceOf(setup, "store", "sink");
  const far = await serviceOf(setup, "store", "sink");
  await podOf(setup, "far", [far]);
  const { url } = await podOf(setup, "shop", [producer, near], {
    heartbeatIntervalMs: 400,
  });
  await using source = await SourceClient.connectToSidecar(url, "numbers");
  const keyed = (first: number) =>
    numbers(40, first).map((record) => ({ ...record, key: record.payload }));
  await source.push(keyed(1));
  assert(far.got.length > 0);
  await setup.router.close();
  await far.server.close();
  const pushed = source.push(keyed(41));
  await until(() => near.got.length + far.got.length >= 80, { stallMs: 30_000 })
    .finally(() => Promise.all([setup.boot(new URL(setup.url).host), pushed]));
  assertEquals([...near.got, ...far.got].sort((a, b) => a - b), upTo(80));
});

test("a pod's sink takes the dead letters of another pod's service, with tokens", async () => {
  const access = { tokens: tokensFor(), nodeToken: tokenOf("node") };
  const operator = { bearerToken: tokenOf("operator") };
  await using setup = await RouterSetup.start({ access });
  const store = await serviceOf(setup, "store", "sink", () => {
    throw new ConveyorError(Code.InvalidArgument, "no");
  });
  const letters = await serviceOf(setup, "letters", "sink");
  await podOf(setup, "letters", [letters], { access });
  const { url } = await podOf(setup, "shop", [producer, store], { access });
  await using admin = await AdminClient.connect(setup.url, operator);
  await admin.createPipeline({
    ...line("store"),
    deadLetter: { sinkService: "letters" },
  });
  await using source = await SourceClient.connectToSidecar(
    url,
    "numbers",
    operator,
  );
  await source.push(numbers(1));
  assertEquals(letters.got, [1]);
});

test("an update of a pipeline repeats at most the last call of a slow transform in another pod", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await admin.createPipeline(line("model", "store"));
  let worker = Promise.resolve();
  // The backlog outlasts the 10 s for which the old version may run.
  const model = await serviceOf(
    setup,
    "model",
    "transform",
    () => worker = worker.then(() => pause(20)),
  );
  const store = await serviceOf(setup, "store", "sink");
  await podOf(setup, "model", [model]);
  const pushed = (await sourceInPod(setup, store)).push(numbers(700));
  await until(() => model.got.length > 0);
  await admin.putPipeline({ ...line("model", "store"), name: "changed" });
  await pushed;
  assertEquals(store.got, upTo(700));
  // As at a router, the output of that call starts again in the new version.
  assert(model.got.length - 700 <= 1.5 * callGoalMs / 20);
});
