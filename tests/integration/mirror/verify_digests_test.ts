/**
 * Goal: `verify` names the same rows with digests as without. Method: a seed damages a target whose encoding, collation,
 * settings and columns are not the source's. `verify` runs twice, and the target refuses `sha256` the second time. The
 * target's statistics tell how many rows were compared. With `-- long`, the source is PostgreSQL 18.
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { digestBuckets } from "../../../lib/connectors/shared/mirror/limits.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { testSeed } from "../../fixtures/test_seed.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { createEveryType, insertEveryValue } from "./all_types.ts";
import { VerifiedMirror } from "./verified_mirror.ts";

shortenPolls();

const rows = 6_000;

const sourceSql = `
  create collation loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
  create type mood as enum ('up', 'down');
  create table items (code text collate "und-x-icu" primary key, n int, a text, b text, nothing text, price numeric,
    ratios float8[], times timestamptz[], span interval, blobs bytea[], cash money, secret text);
  insert into items select (array['a', 'B', 'ü"'])[1 + n % 3] || n, n, 'é' || n, 'b', null, 1.0, '{0.1}', array[now()],
    '1 day', array['\\x00ff'::bytea], n, 's' from generate_series(1, ${rows}) n;
  create table parts (id uuid, t text collate loose, n int, mood mood, twice int generated always as (2 * n) stored,
    primary key (t, id)) partition by hash (id);
  create table parts_0 partition of parts for values with (modulus 2, remainder 0);
  create table parts_1 partition of parts for values with (modulus 2, remainder 1);
  insert into parts select md5(n::text)::uuid, (array['a', 'A', 'b'])[1 + n % 3], n, 'up' from generate_series(1, ${rows}) n;
  insert into "Tags" values ('unsent', '2020-01-01');
  create publication chosen for table orders, items, parts, "Tags" where (day > '2025-01-01')
    with (publish_via_partition_root);
  analyze`;

const targetSql = `
  create table items (own serial, cash money, blobs bytea[], span interval, times timestamptz[], ratios float8[],
    price numeric, nothing text, b text, a text, n int, code text not null unique);
  alter database copy set timezone = 'Asia/Kolkata'; alter database copy set datestyle = 'German';
  alter database copy set intervalstyle = 'sql_standard'; alter database copy set extra_float_digits = -3;
  alter database copy set bytea_output = 'escape'`;

/** Each makes one row wrong. */
const damages = [
  "update items set a = a || ' '",
  "update items set nothing = ''",
  "update items set a = b, b = a",
  "update items set b = null, nothing = b",
  "update items set a = a || b, b = ''",
  "update items set price = 1.00",
  "update items set ratios = '{0.10000000000000002}'",
  "update items set times[1] = times[1] + '1 microsecond'",
  "update items set span = '24 hours'",
  "update parts set mood = 'down'",
  "delete from items",
  "delete from parts",
  "insert into items (code) select ' ' || code from items",
  "insert into items (code) select 'ÿ' || code from items",
  "insert into parts (id, t) select id, 'z' from parts",
];

/** The rows have one bucket, and swap all but their keys. */
const swapSql = `
  with pair as (
    select min(id) as a, max(id) as b from orders
    group by hash_array_extended(array[record_send(row(id))], 0) & ${
      digestBuckets - 1
    }
    having count(*) > 1 limit 1
  ) update orders t set email = other.email, doc = other.doc from pair, orders other
  where (t.id, other.id) in ((a, b), (b, a))`;

testOrSkip(postgresMissing, "verify with digests", async (t) => {
  await using owned = new AsyncDisposableStack();
  const server = owned.use(await PostgresServer.start({ superuser: false }));
  await server.restart("shared_preload_libraries=pg_stat_statements");
  await server.superuser`create extension pg_stat_statements`;
  await server.sql`create database copy encoding 'LATIN1' template template0`;
  const target = owned.adopt(server.clientOf("copy"), (sql) => sql.end());
  const url = server.url.replace(/postgres$/, "copy");
  const asSuperuser = async (statement: string) =>
    assert(await server.psql(url.replace("owner", "postgres"), statement));
  const version = Deno.args.includes("long") ? 18 : undefined;
  const mirror = owned.use(await VerifiedMirror.start({ version }));
  await mirror.source.sql.unsafe(sourceSql);
  await target.unsafe(targetSql);
  await asSuperuser("revoke all on function md5(text), md5(bytea) from public");
  const sink = { postgres: { url, mirror: true } };
  const source = {
    tables: undefined,
    publication: "chosen",
    exclude_columns: ["public.items.secret"],
  };
  await mirror.apply(sink, { source });

  const verify = async (of = mirror) => {
    await server.superuser`select pg_stat_statements_reset()`;
    const report = await of.verify("--limit", "100");
    const [found] = await server
      .superuser`select coalesce(sum(rows), 0)::int as rows
      from pg_stat_statements where query like '%select v.index%'`;
    return { report, compared: found!.rows as number };
  };

  await t.step("reads no row of a sound mirror", async () => {
    const { report: { code, tables }, compared } = await verify();
    assertEquals([code, compared], [0, 0]);
    assertEquals(tables.map((it) => it.rows), [1200, rows, 2500, rows]);
  });

  await t.step(`names the same rows both ways, SEED=${testSeed}`, async () => {
    const random = seededRandom(testSeed), chosen = new Set<number>();
    while (chosen.size < damages.length) {
      chosen.add(1 + Math.floor(random() * rows));
    }
    for (const [i, n] of [...chosen].entries()) {
      await target.unsafe(`${damages[i]} where n = ${n}`);
    }
    await target.unsafe(swapSql);
    const fast = await verify(), wrong = damages.length + 2;
    assertEquals(fast.report.named.length, wrong);
    assert(fast.compared <= 3 * wrong, `${fast.compared} rows compared`);
    await asSuperuser("revoke all on function sha256 from public");
    const slow = await verify();
    await asSuperuser("grant all on function sha256 to public");
    assert(slow.compared > 2 * rows, `${slow.compared} rows compared`);
    assertEquals(fast.report, slow.report);
    assertEquals((await mirror.verify("--repair")).repaired, wrong);
  });

  await t.step("raises no alarm under writes, and reads few rows", async () => {
    await using _ = mirror.writes();
    for (let runs = 0; runs < 2; runs++) {
      const { report: { code, named }, compared } = await verify();
      assertEquals([code, named], [0, []]);
      assert(compared < 2500, `${compared} rows compared`);
    }
  });

  await t.step("fails if a policy hides a row", async () => {
    await target.unsafe(`insert into items (code) values ('hidden');
      create policy hiding on items using (code <> 'hidden');
      alter table items enable row level security, force row level security`);
    await assertRejects(() => mirror.verify(), Error, "row-level security");
    await target.unsafe(`alter table items disable row level security;
      delete from items where code = 'hidden'`);
  });

  await t.step("reads all rows if the target's key allows NULL", async () => {
    await target`alter table items alter code drop not null`;
    assertEquals((await verify()).compared, rows);
  });

  await t.step("reads all rows behind a function", async () => {
    const code = "export default (record) => record";
    await mirror.apply(sink, { source, code });
    assert((await verify()).compared > 2 * rows);
  });

  await t.step("has equal digests for every type", async () => {
    await using typed = await VerifiedMirror.start({ version });
    await createEveryType(typed.source.sql);
    await insertEveryValue(typed.source.sql);
    await typed.source.sql.unsafe(
      "insert into every_type (id) select generate_series(100, 1100); analyze",
    );
    await typed.apply({ postgres: { url: server.url, mirror: true } });
    const { report: { code }, compared } = await verify(typed);
    assertEquals([code, compared], [0, 0]);
  });
});
