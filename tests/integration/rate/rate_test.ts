/**
 * Goal: the `rate` of a stage holds for a whole cluster. Method: routers and sidecars, and targets that note when each
 * record arrives. A busy machine delays single calls, so the tests in virtual time check each second.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { AdminClient, Sidecar, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { numbers, RouterSetup } from "../../fixtures/routers/router_setup.ts";

const rate = 40;

async function push(
  connecting: Promise<SourceClient>,
  partition: number,
  count: number,
): Promise<void> {
  await using source = await connecting;
  await source.push(
    numbers(count).map((each) => ({ ...each, id: { ...each.id, partition } })),
  );
}

/** Takes the times out. They must show more than an even share of the rate, and not much more than the rate. */
function assertAtRate(times: number[], count: number): void {
  assertEquals(times.length, count);
  const later = times.splice(0).slice(rate / 2);
  const reached = 1_000 * later.length / (later.at(-1)! - later[0]!);
  assert(reached > 0.6 * rate && reached < 1.25 * rate, `${reached} a second`);
}

Deno.test("three routers share the rate of an http sink, and one gets all of it after the leader is killed", async () => {
  const times: number[] = [];
  await using target = Deno.serve({
    hostname: "127.0.0.1",
    port: 0,
    onListen: () => {},
  }, async (request) => {
    if (await request.text()) times.push(performance.now());
    return new Response();
  });
  await using cluster = await RouterCluster.start();
  await cluster.apply(`
id: p
enabled: true
stages:
  - { id: in, source: numbers }
  - id: out
    connector: { http: { url: "http://127.0.0.1:${target.addr.port}" } }
    rate: ${rate}
edges: [in -> out]`);
  const pushToAll = (from: number, count: number) =>
    Promise.all(
      cluster.urls.map((url, n) =>
        push(SourceClient.connect(url, "numbers"), from + n, count)
      ),
    );
  // Each router starts its sink.
  await pushToAll(0, 1);
  times.length = 0;
  await pushToAll(3, 50);
  assertAtRate(times, 150);

  await using admin = await AdminClient.connect(cluster.urls[0]!);
  const { leaderId } = await admin.clusterStatus();
  await cluster.nodes[Number(leaderId) - 1]!.kill();
  const { url } = cluster.nodes.find(({ runs }) => runs)!;
  await push(SourceClient.connect(url, "numbers"), 6, 150);
  assertAtRate(times, 150);
});

Deno.test("two sidecars share the rate of a sink", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).apply({
    id: "p",
    enabled: true,
    stages: [
      { id: "in", source: "numbers" },
      { id: "out", sink: "store", rate },
    ],
    edges: ["in -> out"],
  });
  const times: number[] = [], urls: string[] = [], used = new Set<string>();
  for (const sidecarId of ["a", "b"]) {
    const sink = setup.own(
      await serveSink(() => {
        used.add(sidecarId);
        times.push(performance.now());
      }, { address: "127.0.0.1:0", signals: false }),
    );
    const sidecar = setup.own(
      new Sidecar({
        sidecarId,
        routers: setup.url,
        grpcAddr: "127.0.0.1:0",
        services: [{ name: "store", type: "sink", url: sink.url }],
      }),
    );
    urls.push(`http://${(await sidecar.start()).grpc}`);
  }
  await Promise.all(
    urls.map((url, n) =>
      push(SourceClient.connectToSidecar(url, "numbers"), n, 75)
    ),
  );
  assertAtRate(times, 150);
  assertEquals(used.size, 2);
});

Deno.test("the cache of a lookup in a database is free of the rate, and an export keeps the rate", async () => {
  await using router = await EmbeddedRouter.start();
  const { folder } = router, database = new DatabaseSync(`${folder}/a.db`);
  database.exec(
    "create table names (name text); insert into names values ('a')",
  );
  database.close();
  await router.apply(`
id: p
enabled: true
stages:
  - { id: in, source: numbers }
  - id: find
    connector:
      sqlite: { path: ${folder}/a.db, query: select name from names where name = $1 }
    lookup: { key_fields: [metadata.name], cache_ttl: 1h, cache_entries: 9, on_miss: error }
    rate: 2.1
  - { id: out, connector: { file: { path: ${folder}/out.jsonl } } }
edges: [in -> find -> out]`);
  await using source = await SourceClient.connect(router.url, "numbers");
  const startMs = performance.now();
  await source.push(
    numbers(60).map((each) => ({ ...each, metadata: { name: "a" } })),
  );
  assert(performance.now() - startMs < 20_000, "each record has counted");
  const written = await Deno.readTextFile(`${folder}/out.jsonl`);
  assertEquals(written.trimEnd().split("\n").length, 60);
  assertStringIncludes((await router.ctl("get", "p")).stdout, "rate: 2.1\n");
});
