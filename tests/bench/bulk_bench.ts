/**
 * `deno task bench bulk [JOB…] [--rows N] [--rounds N]`: whole commands on one table of 12 columns, beside PostgreSQL's
 * own tools and DuckDB. A narrow link carries 10 MB/s on each connection. Count, sum and maximum are compared. The job
 * `growth` runs the commands again with ten times the rows. Exits with 1 above a bar.
 */
import { parseArgs } from "node:util";
import { assert, assertEquals } from "@std/assert";
import { inTime } from "../../lib/base/pause.ts";
import { print } from "../../lib/base/platform.ts";
import { serversFolder } from "../fixtures/servers/server_program.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { until } from "../fixtures/time/until.ts";
import { columns, values } from "./big_table.ts";
import { median } from "./load.ts";
import { rssMaxOf } from "./process_usage.ts";
import { dumpOf, type Run, Servers, shell } from "./two_servers.ts";

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rows: { type: "string", default: "1000000" },
    rounds: { type: "string", default: "3" },
  },
});

const growthMax = 11, peakMibMax = 300;
const totals =
  "select concat_ws(' ', count(*), sum(price::numeric(12,2)), count(remark), max(buyer)) from";

interface Job {
  /** The most times as long as `native`. */
  readonly bar: number;
  readonly isNarrow?: boolean;
  /** The target, unless that is a table. */
  readonly file?: string;
  /** True if a router mirrors the table first. The peak is then that of the router. */
  readonly needsMirror?: boolean;
  /** The arguments of `conveyor`, and a line for bash. */
  conveyor(ends: Ends): string;
  native(ends: Ends): string;
}

interface Ends {
  readonly from: string;
  readonly to: string;
  readonly router?: HostedRouter | undefined;
}

const duck = (statement: string): string =>
  `${serversFolder}/parquet/bin/python -c "import duckdb; ${statement}"`;
const toParquet = (from: string): string =>
  duck(
    `duckdb.sql('copy (from read_csv(\\'${from}\\')) to \\'out.parquet\\'')`,
  );
const converted = (from: string, to: string): string =>
  duck(`duckdb.sql('copy (from \\'${from}\\') to \\'${to}\\'')`);
const sqliteToCsv = `import csv, sqlite3
rows = sqlite3.connect('big.db').execute('select * from big')
with open('out.csv', 'w') as file:
    csv.writer(file).writerow(it[0] for it in rows.description)
    csv.writer(file).writerows(rows)`;
const native = ({ from, to }: Ends): string => dumpOf(from, to);
const copy = {
  conveyor: ({ from, to }: Ends) => `copy ${from} ${to} --table big`,
  native,
};
const mirror = { conveyor: () => "once p.yaml", native };
const digestAt = (url: string): string =>
  `psql -X ${url} -c "select count(*), sum(('x' || left(md5(big::text), 15))::bit(60)::bigint) from big"`;

const jobs: Readonly<Record<string, Job>> = {
  copy: { ...copy, bar: 1.25 },
  mirror: { ...mirror, bar: 1.5 },
  "copy-narrow": { ...copy, bar: 0.5, isNarrow: true },
  "mirror-narrow": { ...mirror, bar: 0.6, isNarrow: true },
  verify: {
    bar: 1.6,
    needsMirror: true,
    conveyor: ({ router }) => `verify big --router ${router!.url}`,
    native: ({ from, to }) => `${digestAt(from)} & ${digestAt(to)} && wait $!`,
  },
  load: {
    bar: 1.6,
    conveyor: ({ to }) => `copy big.csv ${to}`,
    native: ({ to }) =>
      `psql -X ${to} -c 'create table big (${
        columns.replace(" primary key", "")
      })' -c '\\copy big from big.csv csv header'`,
  },
  convert: {
    bar: 3.5,
    file: "out.parquet",
    conveyor: () => "copy big.csv out.parquet",
    native: () => toParquet("big.csv"),
  },
  json: {
    bar: 3.5,
    file: "out.parquet",
    conveyor: () => "copy big.jsonl out.parquet",
    native: () => converted("big.jsonl", "out.parquet"),
  },
  sqlite: {
    bar: 1.2,
    file: "out.csv",
    conveyor: () => "copy big.db out.csv --table big",
    native: () => `${serversFolder}/parquet/bin/python -c "${sqliteToCsv}"`,
  },
  export: {
    bar: 1.2,
    file: "out.parquet",
    conveyor: ({ from }) => `copy ${from} out.parquet --table big`,
    native: ({ from }) =>
      `psql -X ${from} -c '\\copy big to stdout csv header' | ${
        toParquet("/dev/stdin")
      }`,
  },
};

const known = [...Object.keys(jobs), "growth"];
const names = positionals.length > 0 ? positionals : known;
assert(
  names.every((name) => known.includes(name)),
  `The jobs are ${known.join(", ")}`,
);

await using servers = await Servers.start();
for (const { link } of servers.both) {
  Object.assign(link, { roundTripMs: 2, bytesPerSecond: 10e6 });
}
const rows = Number(flags.rows), growing = names.includes("growth");
const seconds = new Map<string, number>();
{
  await using run = await filled(rows);
  for (const [name, job] of Object.entries(jobs)) {
    if (!names.includes(name) && (!growing || job.isNarrow)) continue;
    const own: number[] = [], other: number[] = [];
    for (let round = 0; round < Number(flags.rounds); round++) {
      own.push((await checked(run, job, ownRun)).seconds);
      other.push(await checked(run, job, nativeRun));
    }
    seconds.set(name, median(own));
    const beside = `${median(own).toFixed(2)} s beside ${
      median(other).toFixed(2)
    } s`;
    report(`${name}: ${beside},`, median(own) / median(other), job.bar);
  }
}
if (growing) {
  await using run = await filled(10 * rows);
  for (const [name, job] of Object.entries(jobs)) {
    if (job.isNarrow) continue;
    const { seconds: all, peakMib } = await checked(run, job, ownRun);
    report(`${name}, ten times the rows:`, all / seconds.get(name)!, growthMax);
    report("  peak MiB", peakMib, peakMibMax);
  }
}

function report(what: string, figure: number, bar: number): void {
  print("stdout", `${what} ${figure.toFixed(2)}, the bar is ${bar}\n`);
  if (figure > bar) Deno.exitCode = 1;
}

async function filled(count: number): Promise<Run & AsyncDisposable> {
  const run = await servers.newRun(), { source, folder } = run;
  await source.sql.unsafe(`create table big (${columns});
    insert into big select ${values} from generate_series(1, ${count}) n`);
  await source.sql`vacuum analyze big`;
  await shell(
    folder,
    `psql -X ${source.directUrl} -c '\\copy big to big.csv csv header'`,
  );
  if (growing || names.includes("json")) {
    await shell(folder, converted("big.csv", "big.jsonl"));
  }
  if (growing || names.includes("sqlite")) {
    const { code, stderr } = await folder.run("copy big.csv big.db");
    assertEquals(code, 0, stderr);
  }
  return run;
}

/** Runs a side with an empty target, and compares the result with the source. */
async function checked<T>(
  run: Run,
  job: Job,
  side: (run: Run, job: Job, ends: Ends) => Promise<T>,
): Promise<T> {
  const { source, target, folder } = run,
    way = job.isNarrow ? "url" : "directUrl";
  await target.sql`drop schema if exists conveyor cascade`;
  await target.sql`drop table if exists big`;
  await shell(folder, "rm -f out.*");
  await using router = job.needsMirror ? await HostedRouter.start() : undefined;
  if (router) await startMirror(router, run);
  for (const { sql } of [source, target]) await sql`checkpoint`;
  const result = await side(run, job, {
    from: source[way],
    to: target[way],
    router,
  });
  for (const command of ["disable", "delete"]) {
    await router?.ctl(command, "big");
  }
  const totalsAt = async ({ sql }: Run["source"]) =>
    (await sql.unsafe(`${totals} big`).values())[0]![0];
  if (job.file) {
    const query = `${totals} '${job.file}'`.replaceAll("'", "\\'");
    await shell(
      folder,
      `${duck(`print(duckdb.sql('${query}').fetchall()[0][0])`)} > totals`,
    );
  }
  assertEquals(
    job.file ? folder.lines("totals")[0] : await totalsAt(target),
    await totalsAt(source),
  );
  return result;
}

async function startMirror(
  router: HostedRouter,
  { source, target }: Run,
): Promise<void> {
  await router.apply(
    `{ id: big, enabled: true, edges: [read -> write], stages: [
    { id: read, connector: { postgres: { url: "${source.directUrl}", tables: [public.big], existing_rows: true } } },
    { id: write, connector: { postgres: { url: "${target.directUrl}", mirror: true } } }] }`,
  );
  // It waits for the copy.
  const { code, stderr } = await router.ctl("verify", "big");
  assertEquals(code, 0, stderr);
  await target.sql`vacuum analyze big`;
  // The copy's memory does not count.
  await router.restart("SIGTERM");
  await until(async () =>
    (await source.sql`select from pg_replication_slots where active`).length > 0
  );
}

function nativeRun({ folder }: Run, job: Job, ends: Ends): Promise<number> {
  return shell(folder, job.native(ends));
}

async function ownRun({ folder }: Run, job: Job, ends: Ends) {
  const read = { url: ends.from, tables: ["public.big"], existing_rows: true };
  folder.pipeline({
    read: { connector: { postgres: read } },
    write: { connector: { postgres: { url: ends.to, mirror: true } } },
  });
  const startMs = performance.now();
  await using process = folder.start(job.conveyor(ends));
  const ended = process.ended();
  let peak = 0;
  while (await inTime(100, ended) === undefined) {
    try {
      peak = rssMaxOf((ends.router?.process ?? process).pid);
    } catch {
      // The process has just ended.
    }
  }
  assertEquals(await ended, 0, process.lines.join("\n"));
  const seconds = (performance.now() - startMs) / 1_000;
  return { seconds, peakMib: peak / 2 ** 20 };
}
