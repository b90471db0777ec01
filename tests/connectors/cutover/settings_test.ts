/** An application whose checks, indexes and views need the settings of its database. */
import { assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import { pgbouncerMissing } from "../servers/pgbouncer.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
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
const order = (id: number) =>
  `insert into orders values (${id}, '2026-02-03 21:00', '2026-02-03', '-1 day +2 hours', array['a', null], 1 / 3.0,
    current_setting('app.tenant'), 'The Cats')`;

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
      const { warnings } = await moving.cutover(0, "--prepare");
      const [, advice] = /another TimeZone: .*New_York.*(ALTER DATABASE .*?;)/
        .exec(warnings.join())!;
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
      await target.unsafe(advice!);
      assertEquals(
        (await moving.cutover(0)).warnings.filter((it) => /another/.test(it)),
        [],
      );
      await moving.assertEqual("table public.daily");
      await moving.assertEqual(
        "select count(*) from pg_constraint where conrelid = 'public.orders'::regclass",
      );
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
