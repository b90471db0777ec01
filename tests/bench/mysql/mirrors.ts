/** Mirrors from MySQL into PostgreSQL. Memory is the PSS of the router and its children. */
import { assert, assertEquals } from "@std/assert";
import { pause } from "../../../lib/base/pause.ts";
import { print } from "../../../lib/base/platform.ts";
import { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { amountOf } from "../jobs/orders.ts";
import { applyLines, usageOf, watch } from "../jobs/watch.ts";
import { median } from "../load.ts";
import { columns, type Orders } from "./orders.ts";

const copyBar = 0.4, barMib = 300;
const sampleMs = 50, outageMs = 20_000;
const settings = [
  "fsync=on",
  "ssl=off",
  "max_wal_size=8GB",
  "shared_buffers=512MB",
];
const unlogged = { first: "set sql_log_bin = 0" };

/** The mirror's time starts with its first row at the target, so it has no start of a process. */
export async function copy(
  orders: Orders,
  rows: number,
  rounds: number,
): Promise<void> {
  await using target = await startTarget();
  await orders.insert(rows, unlogged);
  const ratios: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const pipeMs = await pipe(orders, target);
    await checkAndDrop(target, rows);
    await using router = await HostedRouter.start();
    const applied = mirror(router, orders, target);
    await until(async () => await arrived(target) > 0, { pollMs: 10 });
    const first = await arrived(target), start = usageOf(router);
    await until(async () => await arrived(target) === rows, {
      pollMs: sampleMs,
      progress: () => arrived(target),
    });
    const end = usageOf(router), count = rows - first;
    await applied;
    await router.process[Symbol.asyncDispose]();
    await checkAndDrop(target, rows);
    const rate = 1_000 * count / (end.atMs - start.atMs),
      baseline = 1_000 * rows / pipeMs;
    const cpuUs = 1_000 * (end.cpuMs - start.cpuMs) / count;
    ratios.push(rate / baseline);
    print(
      "stdout",
      `copy: ${rate.toFixed(0)} beside ${baseline.toFixed(0)} rows/s, ` +
        `${cpuUs.toFixed(1)} µs of the router for each\n`,
    );
  }
  const ratio = median(ratios);
  print(
    "stdout",
    `copy: ${ratio.toFixed(2)} × the baseline, the bar is ${copyBar}\n`,
  );
  if (!(ratio >= copyBar)) Deno.exitCode = 1;
}

export async function manyRows(orders: Orders, rows: number): Promise<void> {
  await using target = await startTarget();
  await orders.insert(rows, unlogged);
  await using router = await HostedRouter.start();
  await reportPeak(`a copy of ${rows} rows`, router, async () => {
    await mirror(router, orders, target);
    await watch(router, rows, () => arrived(target));
  });
  await checkAndDrop(target, rows);
}

/** Each row has 1 KB. */
export async function transaction(orders: Orders, rows: number): Promise<void> {
  await using target = await startTarget();
  await using router = await HostedRouter.start();
  await mirror(router, orders, target);
  await until(async () =>
    /1 of 1 tables? copied/.test((await router.ctl("status", "p0")).stdout)
  );
  await target.kill();
  await orders.insert(rows, { first: "begin", notes: 9 });
  await reportPeak("a sink that is down", router, () => pause(outageMs));
  const files = await orders.server.query<{ File_size: string }>(
    "show binary logs",
  );
  const megabytes = Math.max(...files.map((it) => Number(it.File_size))) / 1e6;
  await reportPeak(
    `a transaction of ${megabytes.toFixed(0)} MB`,
    router,
    async () => {
      await target.restart(...settings);
      // All rows appear at once, so only the WAL shows progress.
      await until(async () => await arrived(target) >= rows, {
        pollMs: 1_000,
        progress: async () =>
          `${await target
            .sql`select round((pg_current_wal_insert_lsn() - '0/0') / 2 ^ 20)`
            .values()}`,
      });
    },
  );
  // A copy could bring the rows too.
  assertEquals(
    router.process.lines.filter((it) => it.includes("Table copied")).length,
    1,
  );
  await checkAndDrop(target, rows);
}

async function startTarget(): Promise<PostgresServer> {
  const target = await PostgresServer.start();
  await target.restart(...settings);
  return target;
}

function mirror(
  router: HostedRouter,
  orders: Orders,
  { url }: PostgresServer,
): Promise<void> {
  return applyLines(router, [
    orders.stage({ existing_rows: true }),
    { connector: { postgres: { url, mirror: true } } },
  ]);
}

/** Returns the time of the baseline. */
async function pipe(
  { server }: Orders,
  target: PostgresServer,
): Promise<number> {
  await target.sql.unsafe(
    `create schema shop; create table shop.orders (${columns})`,
  );
  const command = `${
    server.clientCommand.join(" ")
  } -h127.0.0.1 -P${server.port} --quick -e 'select * from orders' |
    psql ${target.url} -c 'copy shop.orders from stdin'`;
  const startMs = performance.now();
  const { success, stderr } = await new Deno.Command("bash", {
    args: ["-o", "pipefail", "-c", command],
  }).output();
  assert(success, new TextDecoder().decode(stderr));
  return performance.now() - startMs;
}

/** The rows arrive in the order of their ids, so the index has their number. */
function arrived({ sql }: PostgresServer): Promise<number> {
  return sql`select max(id) + 1 as count from shop.orders`
    .then(([row]) => Number(row!.count), () => 0);
}

async function checkAndDrop(
  { sql }: PostgresServer,
  rows: number,
): Promise<void> {
  const [found] =
    await sql`select count(*)::int, sum(amount)::float8 from shop.orders`;
  assertEquals(found, { count: rows, sum: amountOf(rows) });
  await sql`drop schema if exists shop, conveyor cascade`;
}

async function reportPeak(
  name: string,
  router: HostedRouter,
  work: () => Promise<unknown>,
): Promise<void> {
  let peak = 0;
  const sampling = setInterval(
    () => peak = Math.max(peak, usageOf(router).mib),
    sampleMs,
  );
  await work().finally(() => clearInterval(sampling));
  print("stdout", `${name}: ${peak.toFixed(0)} MiB, the bar is ${barMib}\n`);
  if (peak > barMib) Deno.exitCode = 1;
}
