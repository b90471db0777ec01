/**
 * `deno task bench cutover [--rows N] [--rounds N]`: the time of the command `cutover --verify before`
 * for N rows, and for a tenth of them, between two servers of PostgreSQL. Exits with 1 above the bar.
 */
import { parseArgs } from "node:util";
import { print } from "../../lib/base/platform.ts";
import { Moving } from "../integration/cutover/moving.ts";
import { PostgresServer } from "../fixtures/servers/postgres.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

const { values: flags } = parseArgs({
  options: {
    rows: { type: "string", default: "5000000" },
    rounds: { type: "string", default: "1" },
  },
});
const bar = 1.5, rows = Number(flags.rows);

await using source = await PostgresServer.start();
await using target = await PostgresServer.start();
for (const server of [source, target]) {
  await server.restart("fsync=on", "max_wal_size=8GB");
}
await using router = await HostedRouter.start();

const ratios: number[] = [];
for (let round = 0; round < Number(flags.rounds); round++) {
  const small = await switchMs(`small${round}`, Math.ceil(rows / 10));
  ratios.push(await switchMs(`large${round}`, rows) / small);
}
const median = ratios.toSorted((a, b) => a - b)[ratios.length >> 1]!;
print(
  "stdout",
  `ten times the rows: ${median.toFixed(2)} × as long, the bar is ${bar}\n`,
);
if (median > bar) Deno.exitCode = 1;

async function switchMs(id: string, count: number): Promise<number> {
  await using moving = await Moving.create(id, router, target, source);
  await moving.source.unsafe(`
    create table customers (id serial primary key, email text unique);
    insert into customers (email) select n || '@example.com' from generate_series(1, 100) n;
    create table orders (id bigserial primary key, customer int, total numeric, note text);
    insert into orders (customer, total, note) select n % 100 + 1, n / 100.0, md5(n::text)
    from generate_series(1, ${count}) n;
    create index on orders (customer);
    alter table orders add foreign key (customer) references customers;
    analyze`);
  await moving.allowReplica();
  await moving.mirror();
  const timed = async (...more: string[]): Promise<number> => {
    const startMs = performance.now();
    await moving.defaultCutover(0, "--verify", "before", ...more);
    return performance.now() - startMs;
  };
  const prepareMs = await timed("--prepare");
  await moving.source`update orders set total = 0 where id <= 1000`;
  const ms = await timed();
  await moving.assertEqual("select count(*), sum(total) from orders");
  const [copy, change] = [prepareMs, ms].map((it) => (it / 1_000).toFixed(1));
  print(
    "stdout",
    `${count} rows: the switch took ${change} s, the copy and the proof ${copy} s\n`,
  );
  await router.ctl("delete", id);
  return ms;
}
