/** Goal: a standstill stays a problem until its advice is followed. Method: routers as processes, and kill -9. */
import { cpSync, rmSync } from "node:fs";
import { assertEquals, assertMatch } from "@std/assert";
import { AdminClient, RegistryClient, ServiceType } from "@conveyor/grpc";
import { serveSink, serveSource } from "@conveyor/grpc/connector";
import type { ListedProblem } from "../../../proto/messages/router.ts";
import { SharedOrders } from "../../fixtures/advice/shared_orders.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import {
  assertKnows,
  pipelineNamed,
  test,
} from "../../fixtures/routers/recovery.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";

/** Waits until exactly these kinds are open. */
async function opens(
  { url }: { url: string },
  ...kinds: string[]
): Promise<ListedProblem[]> {
  await using admin = await AdminClient.connect(url);
  let open: ListedProblem[] = [];
  await until(async () => {
    open = (await admin.problems()).open;
    return `${open.map(({ kind }) => kind)}` === `${kinds}`;
  });
  return open;
}

/** Registers a pulled source that never answers, and waits until the registry has forgotten it. */
async function registerDead(
  router: { url: string },
  name: string,
): Promise<void> {
  await using registry = await RegistryClient.connect(router.url);
  await registry.register({
    identity: {
      serviceId: `${name}-0`,
      name,
      serviceType: ServiceType.Source,
      capabilities: ["pull"],
    },
    endpoint: { host: "127.0.0.1", port: freePorts(1)[0]! },
    heartbeatInterval: { seconds: 1n },
  });
  await until(async () =>
    (await registry.listServices({ includeUnhealthy: true })).every((
      { identity },
    ) => identity!.serviceId !== `${name}-0`)
  );
}

test("a dead source is a problem beyond its lease and a restart", async () => {
  await using router = await HostedRouter.start();
  for (const id of ["a", "b"]) {
    await router.apply(chainOf(id, [{ source: "ticks" }, on("log", {})]));
  }
  await registerDead(router, "ticks");
  await router.restart();
  const open = await opens(router, "source_failing", "source_failing");
  const { advice } = open[0]!;
  await router.ctl(.../"conveyor (.*)"/.exec(advice)![1]!.split(" "));
  await opens(router);
  await using _ = await serveSource(async function* ({ sourceId }) {
    yield { id: { sourceId, sequenceNumber: 1n }, text: "back" };
  }, registered(router.url, "ticks"));
  await router.ctl("enable", "a", "b");
  await until(() => router.logged.length === 2);
  await opens(router);
});

test("a pipeline with a living source is not paused for a dead one", async () => {
  await using orders = await SharedOrders.start();
  const { router, got, sent } = orders;
  const read = (...sources: string[]) =>
    orders.edit({
      pipeline: {
        stages: [...sources.map((id) => ({ id, source: id })), {
          id: "mail",
          sink: "mail",
        }],
        edges: sources.map((id) => `${id} -> mail`),
      },
    });
  await read("orders", "ticks");
  await registerDead(router, "ticks");
  const { advice } = (await opens(router, "source_failing"))[0]!;
  assertMatch(advice, /is done, remove stage "ticks" from/);
  await read("orders");
  orders.push(10);
  await orders.acked();
  await opens(router);
  assertEquals([got.mail, got.audit], [sent, sent]);
});

test("the advice for a source that is gone for good costs no reader a record of the living one", async () => {
  await using orders = await SharedOrders.start();
  const { router, got, sent } = orders;
  await orders.edit({});
  await using _living = await serveSource(
    async function* () {},
    registered(router.url, "orders"),
  );
  await registerDead(router, "orders");
  const { advice } =
    (await opens(router, "source_failing", "source_failing"))[0]!;
  const [, option] = /gone for good, apply the pipeline with a new "(.*)"/.exec(
    advice,
  )!;
  orders.push(100);
  await orders.edit({ pipeline: { [option!]: "without the old shop" } });
  orders.push(100);
  await orders.acked();
  assertEquals((await opens(router, "source_failing"))[0]!.pipelineId, "audit");
  for (const numbers of Object.values(got)) {
    assertEquals(numbers.toSorted((a, b) => a - b), sent);
  }
});

test("the advice parts a healthy sink from a dead one, and both get each record once", async () => {
  const count = 600;
  await using router = await HostedRouter.start({
    args: ["--buffer-source-records", "100"],
  });
  const got = { well: [] as string[], dead: [] as string[] };
  const serve = (name: keyof typeof got) =>
    serveSink(
      ({ text }) => void got[name].push(text),
      registered(router.url, name),
    );
  const file = (more = "") => `id: both
enabled: true
stages:
  - { id: in, connector: { file: { path: in.jsonl } } }
  - { id: well, sink: well }
  - { id: dead, sink: dead, ${more} }
edges: [in -> well, in -> dead]`;
  const lines = Array.from({ length: count }, (_, n) => `{"n":${n}}\n`);
  Deno.writeTextFileSync(`${router.folder}/in.jsonl`, lines.join(""));
  await using _well = await serve("well");
  await router.apply(file());
  const { advice } = (await opens(router, "stage_waiting"))[0]!;
  assertEquals(got.well.length < count, true);
  await router.apply(
    file(/To part them, set "(.*?)" on stage "dead"/.exec(advice)![1]),
  );
  await until(() => got.well.length >= count);
  await using _dead = await serve("dead");
  await until(async () => {
    await router.ctl("letters", "replay", "--pipeline", "both");
    return got.dead.length >= count;
  });
  const sent = lines.map((line) => line.trim()).toSorted();
  assertEquals([got.well.toSorted(), got.dead.toSorted()], [sent, sent]);
});

test("a service that refuses connections gets the advice to check its address", async () => {
  await using router = await HostedRouter.start();
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  await router.apply(`id: refused
enabled: true
stages:
  - { id: in, connector: { generate: { count: 1, template: hello } } }
  - { id: out, sink: { url: "http://${address}" } }
edges: [in -> out]`);
  const [problem] = await opens(router, "stage_waiting");
  assertMatch(problem!.advice, /^Nothing listens/, problem!.detail);
  const got: string[] = [];
  await using _out = await serveSink(({ text }) => got.push(text), {
    address,
    signals: false,
  });
  await opens(router);
  await until(() => got.includes("hello"));
});

test("the loss of the only pipeline is a problem, whose file brings it back", async () => {
  const options = { deno: onLoopback };
  await using cluster = await RouterCluster.start(3, options);
  const { nodes } = cluster;
  const restored = nodes.slice(0, 2);
  const survivor = nodes[2]!;
  const copyDisks = async (from: string, to: string) => {
    await Promise.all(nodes.map((node) => node.kill()));
    for (const { dataDir } of restored) {
      rmSync(dataDir + to, { recursive: true, force: true });
      cpSync(dataDir + from, dataDir + to, { recursive: true });
    }
  };
  await copyDisks("", "-old");
  await cluster.restart(nodes, options);
  await cluster.apply(pipelineNamed("only"));
  await assertKnows(survivor, "only");
  await copyDisks("-old", "");
  await cluster.restart(restored, options);
  await cluster.restart([survivor], options);
  await opens(restored[0]!, "restore_loss");
  await cluster.restart([survivor], options);
  const { advice } = (await opens(restored[0]!, "restore_loss"))[0]!;
  await cluster.ctl("apply", "-f", /apply (\S+) of router 3/.exec(advice)![1]!);
  await assertKnows(survivor, "only");
  await opens(survivor);
});
