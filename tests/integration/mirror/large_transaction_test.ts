// deno-lint-ignore-file no-console -- it reports the figures
/** One transaction of 1 GB arrives whole. The router is killed while the target keeps it, and while it is written. */
import { assert, assertEquals } from "@std/assert";
import { cpuMsOf, pssOf, treeOf } from "../../bench/process_usage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { Trial } from "./trial.ts";

const rows = Number(Deno.env.get("ROWS") ?? 1_000_000), barMib = 300;

testOrSkip(postgresMissing, "a transaction of 1 GB", async () => {
  await using server = await PostgresServer.start();
  await server.restart("ssl=off", "max_wal_size=4GB");
  await using router = await HostedRouter.start();
  await using trial = await Trial.start(server, router, "large");
  const { source, target } = trial;
  await source`create table items (id int primary key, body text)`;
  await trial.apply();
  await trial.equal();
  let peak = 0;
  const sampling = setInterval(() => {
    try {
      const sizes = treeOf(router.process.pid).map(pssOf);
      peak = Math.max(peak, sizes.reduce((a, b) => a + b));
    } catch {
      // The router was killed.
    }
  }, 50);
  using _ = { [Symbol.dispose]: () => clearInterval(sampling) };
  const measure = (query: string) =>
    target.unsafe(query).values().then(([row]) => Number(row![0]), () => 0);
  const keptParts = () => measure("select count(*) from conveyor.kept_changes");
  const tableBytes = () => measure("select pg_relation_size('items')");
  // After a restart, the server sends the transaction again from its start, and nothing is written meanwhile.
  const progress = async () => {
    const senders = await source`select pid from pg_stat_replication`;
    const walMib = await measure(
      "select round((pg_current_wal_insert_lsn() - '0/0') / 2 ^ 20)",
    );
    return `${walMib} ${senders.map(({ pid }) => cpuMsOf(pid) >> 8)}`;
  };
  const reach = async (step: string, isDone: () => Promise<boolean>) => {
    const startMs = performance.now();
    await until(isDone, { pollMs: 200, progress });
    const seconds = Math.round((performance.now() - startMs) / 1_000);
    console.log(`${step} after ${seconds} s, in at most ${peak >> 20} MiB`);
  };

  await source.unsafe(
    `insert into items select n, repeat(md5(n::text), 31) || '12345678' from generate_series(1, ${rows}) n`,
  );
  await reach("Kept a half", async () => await keptParts() > rows / 3_000);
  await router.restart();
  await reach("Wrote a third", async () => await tableBytes() > 400 * rows);
  await router.restart();
  await reach(
    "Showed a row",
    async () => await measure("select count(*) from items where id = 1") > 0,
  );
  const sums = "select count(*), sum(hashtext(t::text)) from items t";
  assertEquals([...await target.unsafe(sums)], [...await source.unsafe(sums)]);
  assert(peak >> 20 <= barMib, `the router took ${peak >> 20} MiB`);
});
