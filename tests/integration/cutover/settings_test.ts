/** An application whose checks, indexes and views need the settings of its database. */
import { assertEquals, assertMatch } from "@std/assert";
import postgres from "postgres";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import { pgbouncerMissing } from "../../fixtures/servers/pgbouncer.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { Moving } from "./moving.ts";

shortenPolls();

const settings = [
  "search_path = public, lib, pg_catalog",
  "datestyle = 'SQL, DMY'",
  "intervalstyle = sql_standard",
  "default_text_search_config = 'lib.words'",
  "app.tenant = 'o''hara'",
  // These would disturb the mirror.
  "array_nulls = off",
  "default_transaction_isolation = serializable",
  "extra_float_digits = -9",
];
const library = `
  create schema lib;
  create text search configuration lib.words (copy = simple);
  create function lib.tidy(text) returns text immutable language sql as 'select lower($1)';
  create function lib.hashtext(text) returns int language sql as 'select 0'`;
/** The generated column is not the last, so `--prepare` builds the table again. */
const shop = `
  create type mood as enum ('calm');
  create function clean(text) returns text immutable language plpgsql as 'begin return tidy($1); end';
  create table orders (
    id int primary key, at timestamptz, day date check (day = at::date), wait interval, tags text[], share float8,
    tenant text check (tenant = current_setting('app.tenant')), note text check (clean(note) <> ''),
    plain text generated always as (clean(note)) stored, mood mood);
  create index on orders (clean(note));
  create table log (note text check (clean(note) <> ''));
  insert into log values ('Kept');
  create materialized view daily as select at::date::text as day, wait::text, to_tsvector(note)::text as words,
    clean(note), current_setting('app.tenant') as tenant, 1 / (select count(*) from log) as part from orders`;
const order = (
  id: number,
) => `insert into orders values (${id}, '2026-02-03 21:00', '2026-02-03', '-1 day +2 hours', array['a', null], 1 / 3.0,
    current_setting('app.tenant'), 'The Cats')`;

async function withNewSession(url: string, query: string): Promise<object[]> {
  const sql = postgres(url);
  return [...await sql.unsafe(query).finally(() => sql.end())];
}

testOrSkip(
  postgresMissing ?? pgbouncerMissing,
  "the settings of the source",
  async (t) => {
    await using old = await PostgresServer.start({ superuser: false });
    await old.restart("timezone=America/New_York");
    await using server = await PostgresServer.start({
      superuser: false,
      pgbouncer: { poolSize: 2 },
    });
    await using router = await EmbeddedRouter.start();

    await t.step("reach the mirror, the indexes and the views", async () => {
      await using moving = await Moving.create("shop", router, server, old);
      const { source, sourceAdmin, target, targetAdmin } = moving;
      await source.unsafe(library);
      for (const it of settings) {
        await sourceAdmin.unsafe(`alter database shop set ${it}`);
        await source.unsafe(`set ${it}`);
      }
      await targetAdmin`grant set on parameter app.tenant to mover`;
      await source.unsafe(
        `${shop}; ${order(1)}; refresh materialized view daily`,
      );
      const direct = { url: moving.targetUrl };
      await moving.mirror({}, direct);
      await moving.cutover(0, "--prepare");
      assertEquals(
        await withNewSession(moving.targetUrl, "show timezone"),
        [{ TimeZone: "America/New_York" }],
      );
      assertEquals(
        (await target`select from pg_stats where tablename = 'orders_clean_idx'`)
          .length,
        1,
      );

      const follows = async (...statements: string[]) => {
        for (const it of statements) await source.unsafe(it);
        const { length } = await source`select from orders`;
        await until(async () =>
          (await target`select from orders`).length === length
        );
      };
      await follows(order(2));
      // The stage starts again, behind PgBouncer.
      await moving.mirror();
      await follows(
        order(3),
        "alter table orders add state int default 1",
        order(4),
      );
      await moving.mirror({}, direct);
      assertEquals((await moving.cutover(0, "--prepare")).changes, 1);

      await source`refresh materialized view daily`;
      assertEquals(
        (await moving.cutover(0)).warnings.filter((it) => /another/.test(it)),
        [],
      );
      await moving.assertEqual("table public.daily");
      await moving.assertEqual(
        "select count(*) from pg_constraint where conrelid = 'public.orders'::regclass",
      );
    });

    await t.step("reach tables that the application has made", async () => {
      await using moving = await Moving.create("made", router, server, old);
      const { source, target } = moving;
      const made = `${library};
        create function clean(text) returns text immutable language plpgsql as 'begin return tidy($1); end';
        create function day_of(timestamptz) returns date immutable language plpgsql as 'begin return $1::date; end';
        create table days (id int primary key, at timestamptz, n int, day date generated always as (day_of(at)) stored);
        create index on days (day_of(at));
        create table tags (id int generated always as identity primary key, day date generated always as (day_of(to_timestamp(id))) stored);
        create table notes (id int primary key, note text check (clean(note) <> ''))`;
      await source.unsafe(`alter database made set search_path = public, lib`);
      // The mirror makes the table "built" without its generated column, so `--prepare` builds it again.
      await source.unsafe(`set search_path = public, lib; ${made};
        create type mood as enum ('calm');
        create table built (id int primary key, at timestamptz, day date generated always as (day_of(at)) stored, mood mood);
        create table zoned (id int primary key, at timestamp);
        insert into days values (1, '2026-02-03 21:00'); insert into built values (1, '2026-02-03 21:00');
        insert into zoned values (1, '2026-02-03 21:00')`);
      await target.unsafe(
        `${made}; create table zoned (id int primary key, at timestamptz)`,
      );
      await moving.mirror({}, { url: moving.targetUrl });
      const says = (words: RegExp) =>
        until(async () =>
          words.test((await router.ctl("status", "made")).stdout)
        );
      await says(/5 of 5 tables copied/);
      await source`insert into notes values (1, 'A')`;
      await says(/tidy\(text\) does not exist.*with --prepare/);
      await moving.cutover(0, "--prepare");
      const assertDays = async () => {
        await moving.targetAdmin`set enable_seqscan = off`;
        await moving.assertEqual(
          `select day::text from days where day_of(at) = '2026-02-03' union all select day::text from built
          union all select at::text from zoned union all select note from notes`,
        );
      };
      await moving.targetAdmin`set time zone 'America/New_York'`;
      await assertDays();
      // The mirror's migration builds the index again.
      await source`alter table days alter n type bigint`;
      await source`insert into days values (2, '2026-02-03 22:00')`;
      await moving.cutover(0);
      await assertDays();
    });

    await t.step(
      "--check fills the views while the mirror goes on",
      async () => {
        await using moving = await Moving.create("views", router, server, old);
        const { source, target, targetAdmin } = moving;
        await source.unsafe(`
      create table parts (id int primary key, n int); insert into parts values (1, 1);
      create materialized view shares as select 1 / n as share, pg_advisory_xact_lock_shared(7)::text as gate from parts`);
        await moving.mirror({}, { url: moving.targetUrl });
        await moving.cutover(0, "--prepare");
        await targetAdmin`select pg_advisory_lock(7)`;
        const checked = moving.cutover(0, "--check");
        await until(async () =>
          (await target`select from pg_locks where objid = 7 and not granted`)
            .length > 0
        );
        await source`insert into parts values (2, 0)`;
        await until(async () => (await target`table parts`).length === 2);
        await targetAdmin`select pg_advisory_unlock(7)`;
        await checked;
        assertEquals(
          (await target`select from pg_matviews where ispopulated`).length,
          0,
        );
        assertMatch(
          (await moving.cutover(1, "--check")).stdout,
          /materialized view public.shares.*division by zero/s,
        );
      },
    );

    await t.step(
      "a switch alone gathers statistics after the downtime",
      async () => {
        await using moving = await Moving.create("plans", router, server, old);
        await moving.source.unsafe(`
      create table logs (id int primary key) partition by hash (id);
      create table logs_0 partition of logs for values with (modulus 1, remainder 0);
      insert into logs values (1)`);
        await moving.mirror({}, { url: moving.targetUrl });
        assertMatch(
          (await moving.cutover(0)).stderr,
          /can start at the target now.*gathering statistics/s,
        );
        assertEquals(
          (await moving.target`select from pg_stats where tablename ~ '^logs'`)
            .length,
          2,
        );
      },
    );
  },
);
