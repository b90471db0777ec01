/**
 * `deno task bench far [JOB…] [--ms N] [--tables N] [--rows N] [--changes N] [--rounds N]`: whole runs of `once`
 * beside PostgreSQL's own tools. Both reach two servers of PostgreSQL 18 through the same links, with round trips
 * of 0 and 20 ms. Each run has new databases, and their rows are compared. Exits with 1 above a bar.
 */
import { parseArgs } from "node:util";
import { assert } from "@std/assert";
import { print } from "../../lib/base/platform.ts";
import { until } from "../fixtures/time/until.ts";
import { median } from "./load.ts";
import {
  type Database,
  dumpOf,
  mirror,
  once,
  type Run,
  secondsOf,
  Servers,
  shell,
} from "./two_servers.ts";

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    ms: { type: "string", multiple: true, default: ["0", "20"] },
    tables: { type: "string", default: "100" },
    rows: { type: "string", default: "1000000" },
    changes: { type: "string", default: "200000" },
    rounds: { type: "string", default: "3" },
  },
});

/** Each side resolves with its seconds. */
interface Job {
  /** The most times as long as `native`, by the milliseconds of a round trip. */
  readonly bars: Readonly<Record<string, number>>;
  prepare(run: Run): Promise<unknown>;
  conveyor(run: Run): Promise<number>;
  native(run: Run): Promise<number>;
}

const columns =
  "id bigint primary key, sensor text, level numeric, seen timestamptz, remark text";
const valuesOf = (id: string): string =>
  `${id}, 'Süd ' || ${id} % 4999, ${id} % 720 * 0.25, to_timestamp(1780000000 + ${id}), md5(${id}::text)`;
const backlogTables = 20, backlogRows = 1_000;

const jobs: Readonly<Record<string, Job>> = {
  tables: firstCopy(Number(flags.tables), 50, { 0: 4, 20: 2 }),
  rows: firstCopy(1, Number(flags.rows), { 0: 2.5, 20: 2.5 }),
  backlog: {
    bars: { 0: 1.2, 20: 1.5 },
    prepare: ({ source }) => fill(source, backlogTables, backlogRows),
    async conveyor(run) {
      await mirror(run, "--data-dir kept");
      const withoutChanges = await mirror(run, "--data-dir kept");
      await writeBacklog(run.source);
      return await mirror(run, "--data-dir kept") - withoutChanges;
    },
    async native({ source, target: { sql, directUrl }, folder }) {
      await shell(folder, dumpOf(source.directUrl, directUrl));
      await source.sql`create publication far for all tables`;
      await sql.unsafe(
        `create subscription far connection '${source.url}' publication far with (copy_data = false, enabled = false)`,
      );
      const isThere = (query: string) => () =>
        sql.unsafe(query).then(({ length }) => length > 0);
      const last = await writeBacklog(source), often = { pollMs: 10 };
      await sql`alter subscription far enable`;
      // The server may wait some seconds before it starts the worker.
      await until(
        isThere("select from pg_stat_subscription where pid > 0"),
        often,
      );
      const seconds = await secondsOf(until(isThere(last), often));
      await sql`drop subscription far`;
      return seconds;
    },
  },
  load: {
    bars: { 0: 2.2, 20: 2.4 },
    async prepare({ source, target, folder }) {
      await fill(source, 1, Number(flags.rows));
      await fill(target, 1, 0);
      await shell(
        folder,
        `psql -X ${source.directUrl} -c '\\copy t0 to in.csv csv header'`,
      );
    },
    conveyor: ({ target: { url }, folder }) =>
      once(folder, { file: { path: "in.csv" } }, { url, table: "t0" }),
    native: ({ target: { url }, folder }) =>
      shell(folder, `psql -X ${url} -c '\\copy t0 from in.csv csv header'`),
  },
};

const names = positionals.length > 0 ? positionals : Object.keys(jobs);
assert(
  names.every((name) => name in jobs),
  `The jobs are ${Object.keys(jobs).join(", ")}`,
);

await using servers = await Servers.start();
for (const name of names) {
  for (const ms of flags.ms) await measure(name, jobs[name]!, ms);
}

async function measure(name: string, job: Job, ms: string): Promise<void> {
  for (const { link } of servers.both) link.roundTripMs = Number(ms);
  const own: number[] = [], native: number[] = [];
  for (let round = 0; round < Number(flags.rounds); round++) {
    own.push(await servers.timeOf(job.prepare, job.conveyor));
    native.push(await servers.timeOf(job.prepare, job.native));
  }
  const ratio = median(own) / median(native), bar = job.bars[ms];
  print(
    "stdout",
    `${name} at ${ms} ms: ${median(own).toFixed(2)} s beside ${
      median(native).toFixed(2)
    } s, ${ratio.toFixed(2)} ×${bar ? `, the bar is ${bar}` : ""}\n`,
  );
  if (bar && ratio > bar) Deno.exitCode = 1;
}

function firstCopy(tables: number, rows: number, bars: Job["bars"]): Job {
  return {
    bars,
    prepare: ({ source }) => fill(source, tables, rows),
    conveyor: (run) => mirror(run),
    native: ({ source, target, folder }) =>
      shell(folder, dumpOf(source.url, target.url)),
  };
}

async function fill(
  { sql }: Database,
  tables: number,
  rows: number,
): Promise<void> {
  for (let n = 0; n < tables; n++) {
    await sql.unsafe(`create table t${n} (${columns});
      insert into t${n} select ${
        valuesOf("id")
      } from generate_series(1, ${rows}) id; analyze t${n}`);
  }
}

/** Each transaction inserts into one table, and updates another. Returns a query that finds the last one. */
async function writeBacklog({ sql }: Database): Promise<string> {
  const last = backlogRows + Math.ceil(Number(flags.changes) / 2);
  await sql.unsafe(`do $do$ begin
    for id in ${backlogRows + 1}..${last} loop
      set local synchronous_commit = off;
      execute format('update t%s set level = level + 1 where id = $1', (id + 3) % ${backlogTables})
        using 1 + id % ${backlogRows - 9};
      execute 'insert into t' || id % ${backlogTables} || $$ values (${
        valuesOf("$1")
      })$$ using id;
      commit;
    end loop; end $do$`);
  await sql`checkpoint`;
  return `select from t${last % backlogTables} where id = ${last}`;
}
