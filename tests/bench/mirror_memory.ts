/**
 * `deno task bench mirror-memory [--rows N] [CASE...]`: the peak memory of a router that mirrors many
 * rows, many tables or large rows. Each case has a new router, a copy, and then changes. The bar is for
 * the PSS of the router and its children. Exits with 1 above it.
 */
import { parseArgs } from "node:util";
import { assertEquals } from "@std/assert";
import { pause } from "../../lib/base/pause.ts";
import { print } from "../../lib/base/platform.ts";
import { PostgresServer } from "../fixtures/servers/postgres.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { pssOf, rssMaxOf, treeOf } from "./process_usage.ts";

const { values: flags, positionals } = parseArgs({
  options: { rows: { type: "string", default: "10000000" } },
  allowPositionals: true,
});
const barMib = 300;
const sampleMs = 20;

interface Case {
  readonly tables: number;
  readonly rows: number;
  /** SQL for the value in row `i`. */
  readonly body: string;
  /** The first rows of each table are updated in one transaction. */
  readonly changed: number;
}

const rows = Number(flags.rows);
const cases: Record<string, Case> = {
  rows: {
    tables: 1,
    rows,
    body: "repeat(md5(i::text), 3)",
    changed: rows / 10,
  },
  tables: { tables: 500, rows: 200, body: "md5(i::text)", changed: 200 },
  large: {
    tables: 1,
    rows: 12,
    body: "repeat(md5(i::text), 625000)",
    changed: 12,
  },
  // The text of such a value has 40 MB.
  binary: {
    tables: 1,
    rows: 6,
    body: "decode(repeat(md5(i::text), 1250000), 'hex')",
    changed: 6,
  },
};

await using server = await PostgresServer.start(18);
await server.restart(
  "ssl=off",
  "max_wal_size=4GB",
  "max_locks_per_transaction=256",
);
for (const name of positionals.length > 0 ? positionals : Object.keys(cases)) {
  await measure(name, cases[name]!);
}

async function measure(name: string, shape: Case): Promise<void> {
  const { tables, rows, body, changed } = shape;
  const names = Array.from({ length: tables }, (_, n) => `t${n}`);
  await using source = await database(`${name}_source`);
  await using target = await database(`${name}_target`);
  await source.sql.unsafe(
    names.map((
      table,
    ) => `create table ${table} as select i as id, 0 as version, ${body} as body
      from generate_series(1, ${rows}) i; alter table ${table} add primary key (id);`)
      .join("") + "analyze",
  );
  await using router = await HostedRouter.start();
  const { pid } = router.process;
  let peak = 0;
  const sampling = setInterval(() => {
    peak = Math.max(peak, treeOf(pid).map(pssOf).reduce((a, b) => a + b));
  }, sampleMs);
  /** Waits until each table of the target has this version of a row. */
  const report = async (step: string, id: number, version: number) => {
    const query = names.map((table) =>
      `select from ${table} where id = ${id} and version = ${version}`
    ).join(" union all ");
    const count = () =>
      target.sql.unsafe(query).then(({ length }) => length, () => 0);
    while (await count() < tables) await pause(500);
    print(
      "stdout",
      `${name}, ${step}: ${peak >> 20} MiB, the bar is ${barMib}; ` +
        `the router's RSS was ${rssMaxOf(pid) >> 20} MiB\n`,
    );
  };
  try {
    await router.apply(pipelineOf(source.url, target.url));
    await report("copy", rows, 0);
    await source.sql.unsafe(
      names.map((table) =>
        `update ${table} set version = 1, body = body || 'x' where id <= ${changed};`
      ).join("") +
        names.map((table) => `update ${table} set version = 2 where id = 1;`)
          .join(""),
    );
    await report("changes", 1, 2);
  } finally {
    clearInterval(sampling);
  }
  if (peak >> 20 > barMib) Deno.exitCode = 1;
  const sums = names.map((table) =>
    `select sum(hashtext(t::text)) from ${table} t`
  ).join(" union all ");
  assertEquals(
    [...await target.sql.unsafe(sums)],
    [...await source.sql.unsafe(sums)],
  );
  assertEquals((await router.ctl("delete", "bench", "--force")).code, 0);
}

function pipelineOf(source: string, target: string): string {
  const read = { url: source, tables: ["public.*"], existing_rows: true };
  return JSON.stringify({
    id: "bench",
    enabled: true,
    stages: [
      { id: "read", connector: { postgres: read } },
      { id: "copy", connector: { postgres: { url: target, mirror: true } } },
    ],
    edges: ["read -> copy"],
  });
}

async function database(name: string) {
  await server.sql.unsafe(`create database ${name}`);
  const url = server.url.replace(/postgres$/, name),
    sql = server.clientOf(name);
  return { url, sql, [Symbol.asyncDispose]: () => sql.end() };
}
