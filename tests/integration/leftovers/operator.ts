/** A program that deploys the pipelines, feeds the hosted stages and the sidecar, and manages the cluster. */
import { once } from "node:events";
import http from "node:http";
import { DatabaseSync } from "node:sqlite";
import {
  AdminClient,
  BackupClient,
  CheckpointClient,
  ClusterClient,
  DeadLetterClient,
  RegistryClient,
  SourceClient,
} from "@conveyor/grpc/clients";
import { serveSink, serveSource } from "@conveyor/grpc/connector";
import { assert, assertEquals } from "@std/assert";
import { Code, ConveyorError, hasCode } from "../../../lib/base/errors.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { onlyItem } from "../../../lib/core/net/only_item.ts";
import { sourceService } from "../../../proto/services.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { ownerHeaders } from "../../fixtures/routers/dashboard_login.ts";
import { until } from "../../fixtures/time/until.ts";
import { all, Level, repeat, site } from "./repeats.ts";

const { folder, dashboard } = site;
const router = site.routers[0];
const runtimes = ["deno", "node"];
const lasting = { signal: new AbortController().signal };
const due = new Level();
const arrived = {
  podPush: new Level(),
  podPull: new Level(),
  query: new Level(),
  poll: new Level(),
  webhook: new Level(),
  edited: new Level(),
};

interface Tick {
  readonly way: keyof typeof arrived;
  readonly n: number;
}

function store({ json }: { readonly json: Tick }): void {
  arrived[json.way].raise(json.n);
}

function registered(name: string) {
  const register = { router, service: { serviceId: name, name } };
  return { address: "127.0.0.1:0", register };
}

await serveSink<Tick>(store, registered("store"));
await serveSink<Tick>(store, { address: site.podSink });
await serveSink({
  writeBatch: (records) =>
    Promise.resolve(
      records.map(() => new ConveyorError(Code.InvalidArgument, "bad")),
    ),
}, registered("refusing"));
await serveSource(({ sourceId, positions }) =>
  due.follow((n) => ({
    id: { sourceId, sequenceNumber: BigInt(n) },
    json: { way: "podPull", n },
  }), Number(positions.get(0) ?? 1)), { address: site.podSource });

const log = `${folder}/log.jsonl`;
const path = `${folder}/ticks.db`;
Deno.writeTextFileSync(log, "");
new DatabaseSync(path).exec(
  "pragma journal_mode = wal; create table ticks (n integer primary key, way text)",
);

const admin = await AdminClient.connect(router);
/** A stage that moved would take its Worker away. */
const pinned = (stage: object): object =>
  "connector" in stage || "function" in stage
    ? { ...stage, routers: [1] }
    : stage;
const deploy = (id: string, ...stages: object[]) =>
  admin.apply(chainOf(id, stages.map(pinned)), lasting);
for (const runtime of runtimes) {
  const sink = { sink: `${runtime}-store` };
  for (const way of ["visit", "pull", "cursor"]) {
    await deploy(`${runtime}-${way}`, { source: `${runtime}-${way}` }, sink);
  }
  const lookup = {
    stage_type: "lookup",
    service_selector: { service_name: `${runtime}-names` },
    lookup: { key_fields: ["n"] },
  };
  const source = `${runtime}-push`;
  await deploy(
    source,
    { source },
    { transform: `${runtime}-pass` },
    lookup,
    sink,
  );
}
const sink = { sink: "store" };
const podSink = { sink: "pod-store" };
const code = `export default async function* (n = 1) {
  yield { records: [{ json: { way: "poll", n } }], cursor: n + 1 };
}`;
const query = "select * from ticks order by n desc limit 1";
await deploy("pod-push", { source: "pod-push" }, podSink);
await deploy("pod-pull", { source: "pod-pull" }, podSink);
await deploy("poll", { function: { every: "1s", code } }, sink);
await deploy(
  "webhook",
  on("http", { listen: "${env:WEBHOOK}" }),
  { function: "export default (record) => record;" },
  sink,
);
await deploy(
  "follow",
  on("file", { path: log, follow: true }),
  on("sqlite", { path, table: "ticks", on_conflict: "nothing" }),
);
await deploy("query", on("sqlite", { path, query, every: "1s" }), sink);
await deploy("refused", { source: "refused" }, { sink: "refusing" });

const backups = await BackupClient.connect(router);
const checkpoints = await CheckpointClient.connect(router);
const cluster = await ClusterClient.connect(router);
const letters = await DeadLetterClient.connect(router);
const registry = await RegistryClient.connect(router);
const pod = await SourceClient.connectToSidecar(site.sidecar, "pod-push");
const refused = await SourceClient.connect(router, "refused");
const edited = await SourceClient.connect(router, "edited");

/** Under an inspector, `fetch` would keep a copy of each body. */
const headers = await ownerHeaders(router);

async function get(url: string): Promise<http.IncomingMessage> {
  const request = http.get(url, { agent: false, headers });
  const [response] = await once(request, "response");
  assertEquals(response.statusCode, 200, url);
  return response;
}

/** Reads a stream for as long as the program runs, and counts its items. */
function counted(items: AsyncIterable<unknown>): Level {
  const level = new Level();
  void (async () => {
    for await (const _ of items) level.raise();
  })();
  return level;
}

/** A heap snapshot stops a router for a while, which can end a watch. */
async function* watchServices(): AsyncGenerator<unknown> {
  while (true) {
    try {
      yield* registry.watchServices({}, lasting);
    } catch (error) {
      if (!hasCode(error, Code.Unavailable)) throw error;
    }
  }
}

const live = `${dashboard}/api/live?pipeline=webhook`;
const tail = `${dashboard}/api/records?pipeline=webhook&stage=s1`;
const frames = counted(await get(live));
const tailed = counted(await get(tail));
const serviceEvents = counted(watchServices());

await repeat({
  async "hosted stages and the sidecar"(n) {
    due.raise(n);
    const line = `${JSON.stringify({ way: "query", n })}\n`;
    Deno.writeTextFileSync(log, line, { append: true });
    const body = JSON.stringify({ way: "webhook", n });
    // The port opens some time after the pipeline is stored.
    await until(async () => {
      const response = await fetch(site.webhook, { method: "POST", body })
        .catch(() => undefined);
      await response?.bytes();
      return response?.ok ?? false;
    });
    await pod.push({ json: { way: "podPush", n } }, lasting);
    await arrived.webhook.reached(n);
    await arrived.podPush.reached(n);
    await arrived.podPull.reached(n);
  },
  async "pulls that end"() {
    for (const { identity, endpoint } of await registry.listServices()) {
      if (!identity!.name.endsWith("-short")) continue;
      const url = `http://${endpoint!.host}:${endpoint!.port}`;
      const channel = await Channel.connect(url);
      const request = onlyItem({ sourceId: "short" });
      const { pullRecords } = sourceService.methods;
      assertEquals((await all(channel.stream(pullRecords, request))).length, 1);
      await channel.close();
    }
  },
  async edits(n) {
    const id = `sink-${n % 2}`;
    await deploy("pod-push", { source: "pod-push" }, { ...podSink, id });
    const code = `export default (record) => record; // Version ${n}`;
    await deploy(
      "edited",
      { source: "edited" },
      { function: code },
      { ...sink, id },
    );
    await edited.push({ json: { way: "edited", n } }, lasting);
    await arrived.edited.reached(n);
  },
  async "services that come and go"(n) {
    const service = await serveSink(() => {}, registered(`pod-${n}`));
    await registry.joinGroup(
      { serviceId: `pod-${n}`, groupId: "pods" },
      lasting,
    );
    await service.close();
    await serviceEvents.reached(n);
    for await (const _ of registry.watchServices({}, lasting)) break;
  },
  async "calls of an operator"(n) {
    await admin.describePipelines({ includeLag: true, ...lasting });
    await admin.clusterStatus(lasting);
    await admin.problems();
    await checkpoints.commitOffset("own", 0, BigInt(n), lasting);
    await checkpoints.resumePositions("own", lasting);
    await checkpoints.saveCheckpoint({ serviceId: "own" }, lasting);
    await checkpoints.checkpoint("own", lasting);
    await checkpoints.resetOffset("own", 1n, lasting);
    await cluster.listNodes(lasting);
  },
  async "dead letters"(n) {
    const filter = { pipelineId: "refused" };
    await refused.push({ json: { n } }, lasting);
    await letters.stats(filter, lasting);
    assertEquals((await all(letters.list(filter, lasting))).length, 1);
    assertEquals((await all(letters.replay(filter, lasting))).length, 1);
    assertEquals(await letters.discard(filter, { ...lasting, yes: true }), 1n);
  },
  async backups(n) {
    await backups.create(`backup-${n}`, lasting);
    const chunks = backups.download(`backup-${n}`, lasting);
    const copy = await backups.upload(chunks, lasting);
    await backups.validate(copy, lasting);
    assert(await backups.delete(copy, lasting));
    assert(await backups.delete(`backup-${n}`, lasting));
  },
  async elections() {
    await cluster.transferLeadership(2n, lasting);
    await cluster.transferLeadership(1n, lasting);
  },
  async "scrapes and the dashboard"() {
    for (const origin of [dashboard, site.sidecarMonitor]) {
      await all(await get(`${origin}/metrics`));
      await all(await get(`${origin}/healthz`));
    }
    for (const url of [live, tail]) {
      for await (const _ of await get(url)) break;
    }
    await frames.reached(1);
    await tailed.reached(1);
  },
  // A poll takes a second, so each repeat also has its heartbeats.
  async polls(n) {
    await arrived.poll.reached(n + 1);
    await arrived.query.reached(n);
  },
});
