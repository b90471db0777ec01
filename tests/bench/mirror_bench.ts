/**
 * `deno task bench mirror [--scale N] [--transactions N] [--rounds N]`: a mirror between two servers of
 * PostgreSQL 18, in turn with its baselines. The first copy of pgbench's accounts runs beside `COPY TO`
 * piped into `COPY FROM`, and a backlog of pgbench's changes beside a subscription. A time starts with
 * the first row at the target, so it has no start of a process. Exits with 1 below a bar.
 */
import { parseArgs } from "node:util";
import { assert, assertEquals } from "@std/assert";
import postgres from "postgres";
import { pause } from "../../lib/base/pause.ts";
import { print } from "../../lib/base/platform.ts";
import { PostgresServer } from "../fixtures/servers/postgres.ts";
import { serversFolder } from "../fixtures/servers/server_program.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { until } from "../fixtures/time/until.ts";
import { cpuMsOf } from "./process_usage.ts";

const { values: flags } = parseArgs({
  options: {
    scale: { type: "string", default: "20" },
    transactions: { type: "string", default: "200000" },
    rounds: { type: "string", default: "3" },
  },
});
const programs = `${serversFolder}/postgres18/bin`;
const accounts = 100_000 * Number(flags.scale);
const tables = ["accounts", "branches", "tellers"].map((name) =>
  `pgbench_${name}`
);
const settings = [
  "fsync=on",
  "ssl=off",
  "max_wal_size=8GB",
  "shared_buffers=512MB",
];

await using source = await PostgresServer.start(18);
await using target = await PostgresServer.start(18);
for (const server of [source, target]) await server.restart(...settings);
await using router = await HostedRouter.start();
await shell(`pgbench -i -q -s ${flags.scale} ${source.url}`);
await source.sql.unsafe(`create publication bench for table ${tables}`);

const ratios = { copy: [] as number[], backlog: [] as number[] };
for (let round = 0; round < Number(flags.rounds); round++) await measure(round);
for (const [name, bar] of [["copy", 0.4], ["backlog", 0.7]] as const) {
  const median = ratios[name].toSorted((a, b) =>
    a - b
  )[ratios[name].length >> 1]!;
  print(
    "stdout",
    `${name}: ${median.toFixed(2)} × the baseline, the bar is ${bar}\n`,
  );
  if (median < bar) Deno.exitCode = 1;
}

async function measure(round: number): Promise<void> {
  await using native = await database("native");
  await using mirror = await database("mirror");
  const copy = (table: string) =>
    shell(
      `psql ${source.url} -c 'copy ${table} to stdout' | psql ${native.url} -c 'copy ${table} from stdin'`,
    );
  const startMs = performance.now();
  await copy(tables[0]!);
  const pipeRate = 1_000 * accounts / (performance.now() - startMs);
  for (const table of tables.slice(1)) await copy(table);

  const id = `bench${round}`;
  const file = (enabled: boolean) =>
    JSON.stringify({
      id,
      enabled,
      stages: [
        {
          id: "read",
          connector: {
            postgres: { url: source.url, tables, existing_rows: true },
          },
        },
        {
          id: "copy",
          connector: { postgres: { url: mirror.url, mirror: true } },
        },
      ],
      edges: ["read -> copy"],
    });
  const copied = "select coalesce(max(aid), 0) from pgbench_accounts";
  const cpuMs = cpuMsOf(router.process.pid);
  const copyRate = await rateOf(
    mirror.sql,
    copied,
    accounts,
    router.apply(file(true)),
  );
  const cpuUs = 1_000 * (cpuMsOf(router.process.pid) - cpuMs) / accounts;
  report(
    "copy",
    copyRate,
    pipeRate,
    `rows/s, ${cpuUs.toFixed(1)} µs of the router for each`,
  );

  await until(() => isEqual(mirror.sql));
  await router.apply(file(false));
  await native.sql.unsafe(
    `create subscription bench connection '${source.url}' publication bench
    with (copy_data = false, enabled = false)`,
  );
  await writeBacklog();
  const counted = "select sum(bbalance) from pgbench_branches";
  const total = await numberOf(source.sql, counted);
  const nativeRate = await rateOf(
    native.sql,
    counted,
    total,
    native.sql`alter subscription bench enable`.execute(),
  );
  await native.sql`drop subscription bench`;
  const backlogCpuMs = cpuMsOf(router.process.pid);
  const mirrorRate = await rateOf(
    mirror.sql,
    counted,
    total,
    router.apply(file(true)),
  );
  const backlogUs = 1_000 * (cpuMsOf(router.process.pid) - backlogCpuMs) /
    Number(flags.transactions);
  report(
    "backlog",
    mirrorRate,
    nativeRate,
    `transactions/s, ${backlogUs.toFixed(1)} µs of the router for each`,
  );
  assert(await isEqual(mirror.sql), "the mirror differs from its source");
  assertEquals((await router.ctl("delete", id, "--force")).code, 0);
}

/**
 * Runs pgbench's transactions inside the server, because its round trips take much longer than the measurement.
 * Each transaction counts itself in a column of few rows, which is quick to ask for.
 */
async function writeBacklog(): Promise<void> {
  const { scale, transactions } = flags;
  print("stderr", `Writing a backlog of ${transactions} transactions\n`);
  await source.sql.unsafe(`do $$
    declare account int; teller int; branch int; amount int;
    begin
      for n in 1..${transactions} loop
        account := 1 + floor(random() * ${accounts});
        teller := 1 + floor(random() * 10 * ${scale});
        branch := 1 + floor(random() * ${scale});
        amount := floor(random() * 10001) - 5000;
        set local synchronous_commit = off;
        update pgbench_accounts set abalance = abalance + amount where aid = account;
        update pgbench_tellers set tbalance = tbalance + amount where tid = teller;
        update pgbench_branches set bbalance = bbalance + 1 where bid = branch;
        insert into pgbench_history values (teller, branch, account, amount, now());
        commit;
      end loop;
    end $$`).simple();
}

/** An empty database of the target with pgbench's tables and their primary keys. */
async function database(name: string) {
  await target.sql.unsafe(`create database ${name}`);
  const url = target.url.replace(/postgres$/, name),
    sql = postgres(url, { onnotice: () => {} });
  await shell(`pgbench -i -I tp ${url}`);
  const drop = async (): Promise<void> => {
    await sql.end();
    await target.sql.unsafe(`drop database ${name} with (force)`);
  };
  return { url, sql, [Symbol.asyncDispose]: drop };
}

/** The growth of a number in a second, from its first change until it reaches `end`. Fails if it stands still. */
async function rateOf(
  sql: postgres.Sql,
  query: string,
  end: number,
  starting: Promise<unknown>,
): Promise<number> {
  const above = async (last: number): Promise<number> => {
    let now = last;
    await until(async () => (now = await numberOf(sql, query)) > last, {
      pollMs: 10,
    }).catch(
      (cause) => {
        const what =
          `Database ${sql.options.database} stands at ${last} of ${end}`;
        throw new Error([what, ...router.process.lines].join("\n"), { cause });
      },
    );
    return now;
  };
  const first = await above(await numberOf(sql, query));
  const startMs = performance.now();
  for (let now = first; now < end; now = await above(now)) {
    // A question takes CPU time from what is measured, so most are asked near the end.
    const leftMs = (performance.now() - startMs) * (end - now) / (now - first);
    await pause(now > first ? Math.max(10, Math.min(leftMs / 4, 500)) : 25);
  }
  const rate = 1_000 * (end - first) / (performance.now() - startMs);
  await starting;
  return rate;
}

async function numberOf(sql: postgres.Sql, query: string): Promise<number> {
  return Number((await sql.unsafe(query).values())[0]![0]);
}

async function isEqual(sql: postgres.Sql): Promise<boolean> {
  for (const table of tables) {
    const query = `select sum(hashtext(t::text)) from ${table} t`;
    if (await numberOf(sql, query) !== await numberOf(source.sql, query)) {
      return false;
    }
  }
  return true;
}

function report(
  name: keyof typeof ratios,
  rate: number,
  baseline: number,
  unit: string,
): void {
  ratios[name].push(rate / baseline);
  print(
    "stdout",
    `${name}: ${rate.toFixed(0)} beside ${baseline.toFixed(0)} ${unit}\n`,
  );
}

async function shell(command: string): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command("bash", {
    args: ["-o", "pipefail", "-c", command],
    env: { PATH: `${programs}:${Deno.env.get("PATH")}` },
  }).output();
  assert(success, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout);
}
