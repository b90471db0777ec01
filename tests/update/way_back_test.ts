/**
 * Goal: both ways back of docs/tasks/upgrade.md work. Method: routers and a sidecar go from the last release to
 * this version, back, and forward again. Meanwhile both kinds of producer push to routers and to the sidecar,
 * and a mirror follows a table. Each version replays the dead letters of the other, and keeps its schedule.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import { readSource } from "../../lib/pack/package_files.ts";
import { freePorts } from "../fixtures/process/free_ports.ts";
import {
  ServerProcess,
  type ServerProcessOptions,
} from "../fixtures/process/server_process.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { chain } from "../fixtures/releases/pipelines.ts";
import {
  lastRelease,
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { copyPhases, said } from "../fixtures/releases/watching.ts";
import { onLoopback } from "../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../fixtures/routers/router_cluster.ts";
import { until } from "../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";
import { startDailySource } from "./connectors/daily_source.ts";
import {
  type Load,
  NumberSink,
  pushFresh,
  pushLog,
  startLoad,
  startMirror,
} from "./way_back_loads.ts";

const missing = postgresMissing ?? await releaseMissing(lastRelease);
const present: ServerProcessOptions = { deno: onLoopback };
const released = {
  ...present,
  package: missing ? undefined : await packageOf(lastRelease),
};

/** A producer and its sink. */
interface Line {
  readonly id: string;
  readonly load: Load;
  readonly sink: NumberSink;
}

const kinds = [
  { kind: "fresh", push: pushFresh, options: {} },
  { kind: "log", push: pushLog, options: { replays: true } },
];

function applyLine(
  routers: RouterCluster,
  id: string,
  sink: string | { url: string },
): Promise<void> {
  return routers.apply(
    JSON.stringify(chain(id, { in: { source: id }, out: { sink } })),
  );
}

async function listed(
  routers: RouterCluster,
  ...words: string[]
): Promise<unknown[]> {
  return JSON.parse(await said(routers, ...words, "-o", "json"));
}

/** Producers at the routers. Each of their rounds leaves a dead letter. */
async function startRouterLines(
  routers: RouterCluster,
  stack: AsyncDisposableStack,
): Promise<Line[]> {
  return await Array.fromAsync(kinds, async ({ kind: id, push, options }) => {
    const sink = new NumberSink();
    sink.refusesAbove = 0;
    await applyLine(routers, id, { url: await sink.serve(stack) });
    const source = await SourceClient.connect(routers.urls, id, options);
    return { id, sink, load: push(stack.use(source)) };
  });
}

/** A sidecar of the release, with pipelines that lie wholly in its pod. */
async function startPod(
  routers: RouterCluster,
  stack: AsyncDisposableStack,
): Promise<
  { lines: Line[]; restart(version: ServerProcessOptions): Promise<void> }
> {
  const parts = await Array.fromAsync(kinds, async ({ kind, ...producer }) => {
    const id = `pod-${kind}`, sink = new NumberSink();
    const { host } = new URL(await sink.serve(stack));
    await applyLine(routers, id, `${id}-sink`);
    return {
      ...producer,
      id,
      sink,
      services: `${id}=source,${id}-sink=sink+exactly_once@${host}`,
    };
  });
  const [port] = freePorts(1);
  const start = (version: ServerProcessOptions) =>
    stack.use(
      new ServerProcess([
        ...["--sidecar-id", "pod", "--cluster-endpoint", routers.urls.join()],
        ...["--listen-host", "127.0.0.1", "--grpc-port", `${port}`],
        ...["--local-services", parts.map(({ services }) => services).join()],
      ], { ...version, script: "lib/cli/sidecar_main.ts" }),
    );
  let sidecar = start(released);
  const url = await sidecar.url();
  return {
    lines: await Array.fromAsync(parts, async ({ id, sink, push, options }) => {
      const source = await SourceClient.connectToSidecar(url, id, options);
      return { id, sink, load: push(stack.use(source)) };
    }),
    async restart(version) {
      sidecar.signal("SIGTERM");
      assertEquals(await sidecar.ended(), 0, sidecar.lines.join("\n"));
      sidecar = start(version);
      await sidecar.url();
    },
  };
}

/** Replays the dead letters so far, and checks that each sink then has each acked number once. */
async function assertReplayed(
  routers: RouterCluster,
  lines: readonly Line[],
): Promise<void> {
  const picky = lines.filter(({ sink }) => sink.refusesAbove < Infinity);
  for (const { load, sink } of picky) {
    assert(sink.wrongUpTo(load.sent).length > 0, "there are dead letters");
    sink.refusesAbove = Infinity;
  }
  const acked = lines.map(({ load }) => load.sent);
  await said(routers, "letters", "replay", "--all");
  for (const [at, { id, sink }] of lines.entries()) {
    assertEquals(sink.wrongUpTo(acked[at]!), [], id);
  }
  for (const { load, sink } of picky) sink.refusesAbove = load.sent;
}

async function assertWayBackIsOpen(routers: RouterCluster): Promise<void> {
  const { stderr } = await routers.ctl("nodes");
  assertStringIncludes(
    readSource("docs/tasks/upgrade.md"),
    `text\n${stderr.replace(/^Router \d+/, "Router 1")}\`\`\``,
  );
  const json = await routers.ctl("nodes", "-o", "json");
  assertEquals(
    JSON.parse(json.stdout + json.stderr).way_back,
    { release: lastRelease, possible: true, reason: "" },
  );
}

for (const size of [1, 3]) {
  testOrSkip(
    missing,
    `a cluster of ${size} goes forward, back and forward again under load`,
    async () => {
      await using database = await PostgresServer.start();
      await using routers = await RouterCluster.start(size, released);
      await using stack = new AsyncDisposableStack();
      const mirror = await startMirror(routers, database);
      const daily = await startDailySource({ routers, stack });
      const pod = await startPod(routers, stack);
      const lines = [...pod.lines, ...await startRouterLines(routers, stack)];
      const rows = stack.adopt(startLoad(mirror.insert), (load) => load.stop());
      const loads = [rows, ...lines.map(({ load }) => load)];

      async function pass(): Promise<void> {
        await Promise.all(loads.map((load) => load.pass()));
        await mirror.untilRows(rows.sent);
      }

      await pass();
      for (const version of [present, released, present]) {
        if (version === released) await assertWayBackIsOpen(routers);
        for (const node of routers.nodes) {
          // A crash is a common reason to go back.
          if (version === released && node.id === 1) await node.kill();
          else assertEquals(await node.stop(), 0);
          await routers.restart([node], version);
          await pass();
        }
        await pod.restart(version);
        await daily.trigger();
        await assertReplayed(routers, lines);
        await pass();
        assertEquals(await listed(routers, "gaps"), []);
      }

      await Promise.all(loads.map((load) => load.stop()));
      await assertReplayed(routers, lines);
      assertEquals(await listed(routers, "letters", "list"), []);
      await mirror.assertEqual(rows.sent);
      daily.assertNoOtherRun();
    },
  );
}

testOrSkip(
  missing,
  "after the way back by backup, fresh events get new keys, and the mirror copies again",
  async () => {
    await using database = await PostgresServer.start();
    await using routers = await RouterCluster.start(1, released);
    await using stack = new AsyncDisposableStack();
    const node = routers.nodes[0]!, file = `${routers.folder}/before.snapshot`;
    const mirror = await startMirror(routers, database),
      sink = new NumberSink();
    await applyLine(routers, "fresh", { url: await sink.serve(stack) });

    async function send(json: number): Promise<void> {
      await using source = await SourceClient.connect(node.url, "fresh");
      await source.push([{ json }]);
      await mirror.insert([json]);
      await mirror.untilRows(json);
      await until(async () =>
        `${await copyPhases(node, "mirror")}`.endsWith("following")
      );
    }

    await send(1);
    await said(routers, "backup", "create", "before");
    await said(routers, "backup", "download", "before", file);
    assertEquals(await node.stop(), 0);
    await routers.restart([node], present);
    const { sql } = database;
    await send(2);
    const [{ lsn }] = await sql<
      [{ lsn: string }]
    >`select pg_current_wal_lsn() as lsn`;
    await send(3);
    await until(async () =>
      (await sql`select from pg_replication_slots where confirmed_flush_lsn >= ${lsn}`)
        .length > 0
    );

    assertEquals(await node.stop(), 0);
    await Deno.rename(node.dataDir, `${node.dataDir}-aside`);
    await routers.restart([node], released);
    await said(routers, "backup", "restore", "--file", file);
    await until(async () => (await listed(routers, "gaps")).length > 0);
    await said(routers, "gaps", "accept", "mirror");
    await send(4);
    assertEquals(sink.wrongUpTo(4), []);
    await mirror.assertEqual(4);
  },
);
