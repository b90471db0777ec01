/**
 * Goal: the owner of a database can move it, and a switch passes if `--check` has. Method: neither server has
 * a superuser or the right to be a replica, and with `-- long` both are 20 ms away.
 */
import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { VerifyClient } from "../../../clients/verify_client.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { Moving, type Report } from "./moving.ts";

const shop = `
  create table customers (id serial primary key, rank int unique deferrable initially deferred);
  create table orders (
    id int primary key, customer int references customers on delete cascade,
    follows int references orders, changes int default 0, number int generated always as identity
  ) partition by range (id);
  create table early partition of orders for values from (0) to (10);
  create table later partition of orders default;
  comment on constraint orders_customer_fkey on orders is 'Who pays';
  create table notes (id int primary key, of_order int references orders);
  create table secrets (id int primary key, customer int references customers);
  create function counted() returns trigger language plpgsql as $$ begin new.changes := new.changes + 1; return new; end $$;
  create trigger counted before insert or update on orders for each row execute function counted();
  create rule stays as on delete to notes do instead nothing;
  insert into customers (rank) values (1), (2);
  insert into orders (id, customer, follows) values (1, 1, null), (20, 2, 1);
  insert into notes values (1, 20); insert into secrets values (1, 1);
  alter table secrets enable row level security, force row level security;
  create table history as select 1 as n;
  create materialized view ranks as select rank from customers`;

/** The rule of Supabase. */
const onlyStatement = `
  alter function pg_catalog.set_config rename to unguarded;
  create function pg_catalog.set_config(name text, value text, is_local boolean) returns text language plpgsql as $$
  begin
    if name <> 'session_replication_role' then return pg_catalog.unguarded(name, value, is_local); end if;
    raise insufficient_privilege;
  end $$`;

function objectsOf({ differences }: Report, state: string): string[] {
  return differences.flatMap((it) => it.state === state ? it.object : []);
}

testOrSkip(postgresMissing, "an owner moves a database", async (t) => {
  const distance = Deno.args.includes("long") ? { roundTripMs: 20 } : {};
  const conditions = { superuser: false, ...distance };
  await using old = await PostgresServer.start(conditions);
  await using server = await PostgresServer.start(conditions);
  await using router = await EmbeddedRouter.start();
  await using moving = await Moving.create("shop", router, server, old);
  const { source, target, sourceAdmin, targetAdmin } = moving;
  await sourceAdmin`create role reader login replication bypassrls password 'elephant' in role mover`;
  await source.unsafe(shop);
  const asReader = ({ id }: Moving) => ({
    url: old.unpooledUrl.replace("owner", "reader").replace(/postgres$/, id),
  });
  await moving.mirror(asReader(moving));

  await t.step("--prepare names what the switch could not create", async () => {
    await sourceAdmin.unsafe(`alter database shop set app.region = 'eu';
      alter database shop set work_mem = '5MB'`);
    const report = await moving.cutover(78, "--prepare");
    assertEquals(objectsOf(report, "obstacle"), [
      'setting "app.region" of the database',
    ]);
    await targetAdmin.unsafe(report.differences[0]!.statement);
  });

  await t.step("--check names the rights that the source denies", async () => {
    const [{ pubname }] = await source<
      [{ pubname: string }]
    >`table pg_publication`;
    await sourceAdmin.unsafe(`alter role reader nobypassrls noreplication;
      alter publication ${pubname} owner to postgres; select lo_create(7)`);
    assertEquals(objectsOf(await moving.cutover(1, "--check"), "obstacle"), [
      "rows of public.secrets",
      "large objects",
      `replication slot ${pubname}`,
      `publication ${pubname}`,
      "large object 7",
    ]);
    await sourceAdmin.unsafe(`alter role reader bypassrls replication;
      alter publication ${pubname} owner to reader; alter large object 7 owner to mover`);
  });

  await t.step("--check names the rights that the target denies", async () => {
    const check = async (...objects: string[]) =>
      assertEquals(
        objectsOf(await moving.cutover(1, "--check", "--no-owner"), "obstacle"),
        objects,
      );
    const give = (role: string) =>
      targetAdmin.unsafe(
        `alter table history owner to ${role}; alter table ranks owner to ${role};
        grant select on history, ranks to public`,
      );
    await give("postgres");
    await targetAdmin`select lo_create(7)`;
    await check(
      "rows of public.history",
      "large object 7",
      "materialized view public.ranks",
    );
    await give("mover");
    await targetAdmin`select lo_unlink(7)`;
    await target.unsafe(`revoke select on history, ranks from public;
      revoke update on sequence customers_id_seq from mover`);
    await check("sequence public.customers_id_seq");
    await target`grant update on sequence customers_id_seq to mover`;
  });

  await t.step(
    "a check that passes leaves no trace, and the mirror goes on",
    async () => {
      const state = async () => [
        (await server.dumpSchema(moving.targetUrl)).replace(/^\\.*/gm, ""),
        ...await target`select last_value, is_called, (select count(*) from pg_db_role_setting, unnest(setconfig)) as settings,
        (select count(*) from conveyor.cutovers) as seals from customers_id_seq`,
      ];
      const before = await state();
      await moving.cutover(0, "--check");
      assertEquals(await state(), before);
      await source.unsafe(
        `update customers set rank = 1 where id = 2; update customers set rank = 2 where id = 1;
      insert into customers (rank) values (3); insert into orders (id, customer) values (2, 3)`,
      );
    },
  );

  await t.step(
    "a switch that ends after its seal lets the mirror write again",
    async () => {
      await using client = await VerifyClient.connect(router.url);
      await assertRejects(
        async () => {
          for await (
            const news of client.cutover({ pipelineId: "shop", freeze: false })
          ) {
            if (!news.activity.startsWith("confirming")) continue;
            await sourceAdmin`alter role reader noreplication`;
          }
        },
        Error,
        "replication",
      );
      const keys =
        await target`select convalidated from pg_constraint where conrelid = 'secrets'::regclass and contype = 'f'`;
      assertEquals([...keys], [{ convalidated: false }]);
      await sourceAdmin`alter role reader replication`;
      await source.unsafe(
        "update orders set follows = 2 where id = 20; delete from orders where id = 1",
      );
      // A row that breaks its key, and that row security hides.
      await sourceAdmin.unsafe(
        "set local session_replication_role = replica; insert into secrets values (2, 99)",
      );
    },
  );

  await t.step(
    "a key that fails is named, and holds for new rows",
    async () => {
      const report = await moving.cutover(1);
      assertEquals([report.phase, await moving.hasSlot()], ["switched", false]);
      assertEquals(objectsOf(report, "not valid"), [
        "fk constraint public.secrets secrets_customer_fkey",
      ]);
      assertMatch(
        report.differences[0]!.reason,
        /\(customer\)=\(99\)[^]*can run/,
      );
      assert(
        report.stderr.indexOf("can start") <
          report.stderr.indexOf("validating"),
      );
      await source`refresh materialized view ranks`;
      await moving.assertEqualData();
      await assertRejects(
        () => targetAdmin`insert into secrets values (3, 98)`,
        Error,
        "foreign key",
      );
    },
  );

  await t.step("another run finishes the validation", async () => {
    await targetAdmin`delete from secrets where id = 2`;
    assertStringIncludes((await moving.cutover(0)).stderr, "validating 1 of 1");
    await moving.assertEqualDumps();
    await assertRejects(
      () => target`delete from orders where id = 2`,
      Error,
      "foreign key",
    );
    assertEquals((await router.ctl("delete", "shop")).stderr, "");
  });

  await t.step(
    "keys come early where only the statement SET is allowed",
    async () => {
      await using other = await Moving.create("other", router, server, old);
      await other.allowReplica();
      await other.targetAdmin.unsafe(onlyStatement);
      await other
        .source`create table staff (id int primary key, boss int references staff)`;
      await other.mirror(asReader(other));
      await other.cutover(0, "--prepare");
      await other.source`insert into staff values (1, 2), (2, 1)`;
      assertEquals((await other.cutover(0, "--check")).differences, []);
      await other.assertEqual("table staff order by id");
    },
  );
});
