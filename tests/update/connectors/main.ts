// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task update connectors [RELEASE]`: three routers of a release are updated, while numbers flow through
 * connectors, functions and a buffer. Routers of the last release, which is the default, are updated one by one.
 * Those of an older release all stop first. Each number must reach each target. In the tables only the idempotency
 * key drops repeats, so a changed key shows as a second row. Each release adds its own checks.
 */
import { assertEquals } from "@std/assert";
import { globSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import {
  lastRelease,
  packageOf,
} from "../../fixtures/releases/released_source.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import {
  RouterCluster,
  type RouterNode,
} from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { unaryChecks } from "./e73374b7_checks.ts";
import { totalChecks } from "./dbc4ea43_checks.ts";
import { transactionChecks } from "./7948727_checks.ts";
import { mirrorChecks } from "./ad00571_checks.ts";
import { plainChecks } from "./25c9b68_checks.ts";
import { scheduleChecks } from "./a257a774_checks.ts";
import { producerChecks } from "./4a8bf918_checks.ts";
import { readerChecks } from "./39ed5f10_checks.ts";
import { typeChecks } from "./d4ace07_checks.ts";
import type { Update, UpdateChecks } from "./update_checks.ts";

const checksOf: Record<
  string,
  (update: Update) => UpdateChecks | Promise<UpdateChecks>
> = {
  "25c9b68": plainChecks,
  "d4ace07": typeChecks,
  "ad00571": mirrorChecks,
  "7948727": transactionChecks,
  "4a8bf918": producerChecks,
  "a257a774": scheduleChecks,
  "e73374b7": unaryChecks,
  "dbc4ea43": totalChecks,
  "39ed5f10": readerChecks,
  "0e33c0539": readerChecks,
  // These releases refuse two readers with one target unless they state `own_keys`.
  "edf80b90a": (update) => readerChecks(update, { own_keys: true }),
  "bbfb0e626": (update) => readerChecks(update, { own_keys: true }),
};

/** The numbers that are sent at a time. */
const roundNumbers = 250;
/** The rows that a number becomes, by table. */
const rowsEach = { from_kafka: 2, from_changes: 1, from_hooks: 2 };
const note = "Zoë 🦊";

const [release = lastRelease] = Deno.args;
if (!Object.hasOwn(checksOf, release)) {
  throw new Error(
    `Unknown release "${release}": choose one of ${
      Object.keys(checksOf).join(", ")
    }`,
  );
}
const missing = kafkaMissing ?? postgresMissing ?? natsMissing;
if (missing) throw new Error(missing);
await using stack = new AsyncDisposableStack();
const folder = stack.adopt(
  await Deno.makeTempDir(),
  (path) => Deno.remove(path, { recursive: true }),
);
await using kafka = await KafkaServer.start();
await using database = await PostgresServer.start();
await using nats = await NatsServer.start();
const { sql, url } = database;
const hooks = freePorts(3).map((port) => `127.0.0.1:${port}`);
const keyPorts = freePorts(3);
const released = { package: await packageOf(release), deno: onLoopback };
await using routers = await RouterCluster.start(
  3,
  (id) => ({ ...released, env: envOf(id) }),
);
const checks = await checksOf[release]!({
  release,
  routers,
  database,
  folder,
  keyPorts,
  stack,
  applyLine,
});
const { stepNumbers } = checks;
let sent = 0;
let isLoading = true;

try {
  await applyPipelines();
  await checks.atStart?.();
  await Promise.all([load(), update()]);
  await verify();
  await checks.atEnd(sent);
  console.log(
    `Updated 3 routers from ${release}: each of ${sent} numbers is at each target`,
  );
} catch (error) {
  isLoading = false;
  for (const { runs, process } of routers.nodes) {
    if (runs) console.error(process.lines.join("\n"));
  }
  console.error((await routers.ctl("status")).stdout);
  throw error;
}

/** Each router needs its own ports for webhooks. */
function envOf(id: number): Record<string, string> {
  return { HOOKS: hooks[id - 1]!, KEYS: `127.0.0.1:${keyPorts[id - 1]}` };
}

async function applyPipelines(): Promise<void> {
  for (const topic of ["numbers", "changes"]) await kafka.createTopic(topic, 6);
  await sql`create table numbers (n int primary key, note text)`;
  for (const table of Object.keys(rowsEach)) {
    await sql`create table ${
      sql(table)
    } (once text primary key, n int, note text)`;
  }
  const topic = (topic: string, more = {}) => ({
    connector: { kafka: { brokers: [kafka.address], topic, ...more } },
  });
  const store = (table: string, once = "idempotency_key", row = "json") => ({
    connector: {
      postgres: {
        url,
        table,
        on_conflict: "nothing",
        columns: { once, n: `${row}.n`, note: `${row}.note` },
      },
    },
  });
  const split = {
    function: "export default (r) => [r, { json: { ...r.json, copy: true } }];",
  };
  await applyLine("kafka", [topic("numbers"), split, store("from_kafka")]);
  await applyLine("changes", [
    { connector: { postgres: { url, tables: ["numbers"] } } },
    topic("changes", { idempotency_header: "once" }),
  ]);
  await applyLine("audit", [
    topic("changes"),
    store("from_changes", "metadata.once", "json.after"),
  ]);
  await applyLine("hooks", [
    { connector: { http: { listen: "${env:HOOKS}", format: "jsonl" } } },
    split,
    store("from_hooks"),
  ], { jetstream: { servers: [nats.address], stream: "hooks" } });
  await applyLine("files", [
    { connector: { file: { path: `${folder}/*.jsonl`, follow: true } } },
    { connector: { file: { folder: `${folder}/copies` } } },
  ]);
  await until(async () =>
    (await sql`select from pg_stat_replication where state = 'streaming'`)
      .length > 0
  );
}

function applyLine(
  id: string,
  line: readonly object[],
  buffer?: object,
): Promise<void> {
  const stages = line.map((stage, i) => ({ id: `step${i}`, ...stage }));
  const edges = [stages.map(({ id }) => id).join(" -> ")];
  return routers.apply(
    JSON.stringify({ id, enabled: true, buffer, stages, edges }),
  );
}

async function update(): Promise<void> {
  await passNumbers();
  // The last router is killed, so that this version repeats records of the release.
  const stop = async (node: RouterNode): Promise<void> => {
    if (node === routers.nodes.at(-1)) await node.kill();
    else assertEquals(await node.stop(), 0);
  };
  const groups = release === lastRelease
    ? routers.nodes.map((node) => [node])
    : [routers.nodes];
  for (const nodes of groups) {
    await Promise.all(nodes.map(stop));
    await checks.whileStopped?.();
    for (const node of nodes) {
      node.start({ deno: onLoopback, env: envOf(node.id) });
    }
    for (const node of nodes) await node.ready();
    const ids = nodes.map(({ id }) => id).join(", ");
    console.log(`This version runs on ${ids} from ${sent} numbers on`);
    await passNumbers();
  }
  isLoading = false;
}

async function passNumbers(): Promise<void> {
  await checks.atEachStep?.();
  await delivered(sent + stepNumbers);
}

async function load(): Promise<void> {
  while (isLoading) {
    const rows = Array.from(
      { length: roundNumbers },
      (_, i) => ({ n: sent + i, note }),
    );
    const lines = rows.map((row) => JSON.stringify(row));
    const text = `${lines.join("\n")}\n`;
    await Promise.all([
      kafka.produce("numbers", lines),
      sql`insert into numbers ${sql(rows)}`,
      post(text),
      checks.load?.(rows),
      Deno.writeTextFile(`${folder}/numbers.jsonl`, text, { append: true }),
    ]);
    sent += roundNumbers;
    await setTimeout(checks.pauseMs ?? 0);
    await delivered(sent - stepNumbers);
  }
}

/** Tries the routers in turn, until one accepts the request. */
function post(body: string): Promise<void> {
  let turn = sent / roundNumbers;
  const request = {
    method: "POST",
    body,
    headers: { "idempotency-key": `${sent}` },
  };
  return until(async () => {
    const response = await fetch(
      `http://${hooks[turn++ % hooks.length]}`,
      request,
    ).catch(() => {});
    await response?.body?.cancel();
    return response?.ok === true;
  });
}

async function delivered(numbers: number): Promise<void> {
  await until(() => sent >= numbers, { progress: () => sent });
  for (const [table, rows] of Object.entries(rowsEach)) {
    await until(async () => await database.count(table) >= rows * numbers, {
      progress: () => database.count(table),
    });
  }
}

function copiedLines(): Set<string> {
  return new Set(globSync(`${folder}/copies/*`).flatMap(linesOf));
}

function linesOf(path: string): string[] {
  return Deno.readTextFileSync(path).trimEnd().split("\n");
}

async function verify(): Promise<void> {
  await delivered(sent);
  await until(async () => (await nats.state("hooks")).messages === 0);
  for (const [table, rows] of Object.entries(rowsEach)) {
    const found = await sql`
      select note, rows, count(*)::int as numbers, max(n) as last
      from (select n, note, count(*)::int as rows from ${
        sql(table)
      } group by n, note) as counts
      group by note, rows`;
    assertEquals(
      [...found],
      [{ note, rows, numbers: sent, last: sent - 1 }],
      table,
    );
  }
  await until(() => copiedLines().size >= sent, {
    progress: () => copiedLines().size,
  });
  const written = new Set(linesOf(`${folder}/numbers.jsonl`));
  assertEquals([...copiedLines().symmetricDifference(written)], []);
  const { stdout } = await routers.ctl("letters", "list", "-o", "json");
  assertEquals(JSON.parse(stdout), []);
}
