/**
 * The first copy of a large table, while an application writes and each part crashes. The target notes which
 * connection has written a row, so the test knows that the copy went as lines, and on several connections.
 */
import { assert } from "@std/assert";
import type { Random } from "../../../lib/base/random.ts";
import type { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { postgresSource, RunningMirror } from "./running_mirror.ts";
import type { Target } from "./targets.ts";
import type { Workload } from "./workload.ts";

const rows = 100_000;
const tableSql = (more = "") =>
  `create schema bulk; create table bulk.rows (id int primary key, visits int, note text${more})`;
const sumSql =
  "select count(*) || ' ' || sum(hashtext(concat_ws(' ', id, visits, note))) as sum from bulk.rows";

interface Scene {
  readonly source: PostgresServer;
  readonly target: Target;
  readonly router: HostedRouter;
  readonly workload: Workload;
  readonly random: Random;
}

/** `backends` is the number of connections that the target's pooler allows, or 4. */
export async function killFirstCopy(
  { source, target, router, workload, random }: Scene,
  crashes: readonly (() => Promise<void>)[],
  backends: number,
): Promise<void> {
  const atTarget = async (query: string) =>
    (await target.firstRow!(query))?.[0];
  await target.restore!(
    tableSql(
      ", pid int default pg_backend_pid(), xact bigint default txid_current()",
    ),
  );
  await workload.insist(`${tableSql()}; insert into bulk.rows
    select 2 * n, 0, repeat(md5(n::text) || E'\\t"\\\\', 11) from generate_series(1, ${rows}) n`);
  const { connector, isReadBy } = postgresSource(source);
  const mirror = new RunningMirror(
    "bulk",
    {
      connector: {
        postgres: { ...Object(connector).postgres, tables: ["bulk.*"] },
      },
      isReadBy,
      difference: async () => {
        const [wanted] = await source.sql.unsafe(sumSql),
          found = await atTarget(sumSql);
        return found === wanted!.sum
          ? undefined
          : `${found} is not ${wanted!.sum}`;
      },
    },
    target,
    router,
  );

  let isWriting = true, readers = 0;
  const look = async (): Promise<number> => {
    const { length } = await source.sql`
      select from pg_stat_activity where query ^@ 'copy (select' and query ~ 'bulk'`;
    readers = Math.max(readers, length);
    return Number(await atTarget("select count(*) from bulk.rows"));
  };
  const copied = (count: number) =>
    until(async () => await look().catch(() => 0) >= count, 20);
  await mirror.apply();
  const writing = (async () => {
    while (isWriting) await workload.run(transaction(random));
  })();
  try {
    const first = Math.floor(random() * crashes.length);
    for (const n of crashes.keys()) {
      await copied((0.3 + 0.25 * n) * rows);
      await crashes[(first + n) % crashes.length]!();
    }
    await mirror.following("bulk.rows");
  } finally {
    isWriting = false;
    await writing;
  }
  await mirror.equal();
  await mirror.delete();

  assert(readers >= 4, `${readers} connections have read lines`);
  const pids = await atTarget(`select json_agg(pid order by xact) from (
    select xact, pid from bulk.rows group by 1, 2 having count(*) > 500) parts`) as number[];
  assert(
    pids.some((_, n) => new Set(pids.slice(n, n + 4)).size >= backends),
    `The parts were written by ${pids}`,
  );
}

/** Only the second half gets rows ahead of the copy, so the first half can be written by COPY. */
function transaction(random: Random): string {
  const below = (end: number) => Math.floor(random() * end);
  const any = below(2 * rows), late = rows + below(rows);
  return [
    `delete from bulk.rows where id between ${any} and ${any + 3}`,
    `update bulk.rows set visits = visits + 1 where id between ${late} and ${
      late + 3
    }`,
    `update bulk.rows set id = ${late | 1} where id = ${any & ~1}`,
  ][below(3)] + "; select pg_sleep(0.002)";
}
