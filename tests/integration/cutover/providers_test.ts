/**
 * Goal: between providers, `cutover` moves the application with its roles, and lists all else. Method: two
 * servers, and no superuser in the pipeline. `-- long` does it on PostgreSQL 18, and from 15 to 18.
 */
import {
  assert,
  assertEquals,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import postgres from "postgres";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import {
  home18,
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { Moving, type Report } from "./moving.ts";
import { providers } from "./providers.ts";

const application = `
  create extension pg_trgm version '1.5';
  create schema reports authorization app;
  grant create, usage on schema public to app;
  set role app;
  create table orders (id serial primary key, buyer int default auth.uid(), email addons.citext);
  insert into orders (email) values ('Ada@example.com');
  create view reports.totals as select count(*) from orders;
  create table scratch (note text); insert into scratch values ('old');
  create view notes as select * from scratch;
  grant select, insert on orders to editors; grant usage on orders_id_seq to editors;
  alter table orders enable row level security;
  reset role;
  grant usage on schema public to editors;
  alter table orders add constraint buyer foreign key (buyer) references auth.users;
  create function greet() returns trigger language plpgsql as 'begin return new; end';
  create function secret_count() returns int language plpgsql as 'begin return count(*) from vault.secrets; end';
  create trigger greets after insert on auth.users for each row execute function greet();
  alter function greet owner to app`;
const roles = `
  create role app role mover; create role editors;
  create role web login bypassrls password 'tiger' in role editors, cloud_group, pg_monitor;
  alter role web set search_path = 'Odd, Name', public; alter role web set statement_timeout = '7s';
  alter role web set default_transaction_read_only = on; create role stranger login;
  alter role web set app.jwt_secret = 'tiger'`;

const obstaclesOf = ({ differences }: Report) =>
  differences.filter(({ state }) => state === "obstacle");
const omissionsOf = ({ differences }: Report) =>
  differences.filter(({ state }) => state === "left out");
const leaveOut = (...patterns: string[]) =>
  patterns.flatMap((pattern) => ["--leave-out", pattern]);

const versions = Deno.args.includes("long")
  ? [[18, 18], [undefined, 18]] as const
  : [[undefined, undefined]] as const;

for (const [from, to] of versions) {
  const name = `between providers, from ${from ?? 15} to ${to ?? 15}`;
  testOrSkip(postgresMissing, name, async (t) => {
    await using old = await PostgresServer.start(from);
    await using server = await PostgresServer.start(to);
    const PATH = `${to ? `${home18}/bin:` : ""}${Deno.env.get("PATH")}`;
    await using router = await HostedRouter.start({ env: { PATH } });
    await using moving = await Moving.create("shop", router, server, old);
    const { sourceAdmin, targetAdmin, target } = moving;
    for (const script of [...Object.values(providers), roles, application]) {
      await sourceAdmin.unsafe(script);
    }
    await targetAdmin.unsafe(`${providers.public}; ${providers.defaults};
      create schema locked; create table locked.keys ()`);
    await moving.mirror({ tables: ["public.*"] });
    const flags = ["--partial"];

    await t.step("a mirrored table cannot be left out", async () => {
      const { stderr } = await moving.cutover(78, ...leaveOut("public.ord*"));
      assertStringIncludes(stderr, "Cannot leave out the table public.orders");
    });

    await t.step("the check lists what is a provider's", async () => {
      const report = await moving.cutover(1, "--check");
      const [start, names] = report.warnings
        .find((text) => text.includes("provider"))!.split(": ");
      assertEquals(names!.split(", ").sort(), [
        "default acl public.DEFAULT PRIVILEGES FOR TABLES of branch_admin",
        "default acl public.DEFAULT PRIVILEGES FOR TABLES of host_admin",
        "event trigger host_watch",
        "function addons.on_ddl()",
        "grants on function pg_catalog.pg_replication_origin_create(text)",
        "grants on function pg_catalog.pg_stat_reset()",
        "grants on function public.pg_relpages(relname text)",
        "grants on schema public",
        "owner of function auth.uid()",
        "owner of function public.secret_count()",
        "owner of schema addons",
        "owner of schema auth",
        "owner of schema public",
        "publication host_live",
        "role cloud_group",
        "role host_admin",
        "role host_auth",
        "role host_board",
        "role river_group",
        "schema river_tools",
        "schema vault",
        "table auth.users",
      ], start);
      assertEquals(
        report.warnings.filter((it) =>
          !/provider|citext has the version/.test(it)
        ),
        [
          "The function public.secret_count() may not work. It needs the table vault.secrets, which is left out",
          "Left out, because the target's user cannot create them. A query that uses them will fail: extension pageinspect, extension pgstattuple",
          "Left out: role cloud_group of mover, role river_group of mover, role cloud_group of web, setting default_transaction_read_only of role web",
          "The extension citext has the owner host_admin at the source, and mover at the target",
          "The extension pg_trgm has the version 1.5 at the source, and 1.6 at the target",
          "The extension pg_trgm has the owner postgres at the source, and mover at the target",
        ],
      );
      const omissions = omissionsOf(report);
      assertEquals(omissions.map(({ object }) => object), [
        "table auth.users",
        "table vault.empty",
        "table vault.secrets",
      ]);
      await sourceAdmin.unsafe(omissions[1]!.reason.split("there: ")[1]!);
      assertEquals(
        omissionsOf(await moving.cutover(1, "--check")).map(({ object }) =>
          object
        ),
        ["table auth.users", "table vault.secrets"],
      );
    });

    await t.step("it names what needs an object that stays", async () => {
      flags.push(...leaveOut("table public.scratch"));
      const report = await moving.cutover(78, "--prepare", ...flags);
      const needy = obstaclesOf(report).filter(({ statement }) => !statement);
      assertEquals(needy.map(({ object }) => object), [
        "view public.notes",
        "fk constraint public.orders buyer",
        "trigger auth.users greets",
      ]);
      for (const { reason } of needy) {
        flags.push(...leaveOut(/--leave-out '(.*)'/.exec(reason)![1]!));
      }
    });

    await t.step("its statements give the target the roles", async () => {
      const report = await moving.cutover(78, "--prepare", ...flags);
      assert(!/tiger|SCRAM|md5/.test(report.stdout + report.stderr));
      for (const { statement } of obstaclesOf(report)) {
        await targetAdmin.unsafe(
          statement.replace("<the source's value>", "tiger"),
        );
      }
      assertStringIncludes(
        (await router.ctl(
          "cutover",
          "shop",
          "--no-freeze",
          "--prepare",
          ...flags,
        )).stdout,
        "run: conveyor cutover shop --no-freeze --partial --leave-out 'table public.scratch' --leave-out 'view",
      );
      await moving.cutover(0, "--check", ...flags);
      assertEquals(
        await target`select rolname from pg_roles where rolname !~ '^(pg_|blue|branch)' order by 1`
          .then((rows) => rows.map(({ rolname }) => rolname)),
        ["app", "editors", "mover", "postgres", "web"],
      );
    });

    await t.step("the provider's writes do not stop the switch", async () => {
      // A logged sequence takes a transaction id for every 32nd value, and cutover stops at an open transaction.
      await sourceAdmin`alter sequence auth.users_id_seq set unlogged`;
      let isOver = false;
      const writes = (async () => {
        while (!isOver) {
          await sourceAdmin`select nextval('auth.users_id_seq'), pg_sleep(0.1)`;
        }
      })();
      await moving.cutover(0, ...flags).finally(() => isOver = true);
      await writes;
      await sourceAdmin`insert into auth.users default values`;
      await sourceAdmin`insert into scratch values ('late')`;
      await moving.cutover(0);
      assertEquals((await router.ctl("delete", "shop")).stderr, "");
    });

    await t.step("the application logs in, reads and writes", async () => {
      await targetAdmin`alter role web password 'elephant'`;
      await using clients = new AsyncDisposableStack();
      const web = clients.adopt(
        postgres(moving.targetUrl.replace("mover", "web")),
        (sql) => sql.end(),
      );
      assertEquals(
        [
          ...await web`
        insert into orders (email) values ('bo@example.com')
        returning id, buyer, (select email from orders where email operator(addons.=) 'ada@example.com'), current_setting('search_path') as path,
          current_setting('statement_timeout') as timeout`,
        ],
        [{
          ...{ id: 2, buyer: 1, email: "Ada@example.com" },
          ...{ path: '"Odd, Name", public', timeout: "7s" },
        }],
      );
      await assertRejects(() => web`delete from orders`, "permission denied");
      assertEquals(
        [
          ...await target`select count::int, to_regclass('scratch') as scratch,
          to_regnamespace('vault') as vault, similarity('a', 'a') from reports.totals`,
        ],
        [{ count: 2, scratch: null, vault: null, similarity: 1 }],
      );
    });
  });
}

testOrSkip(postgresMissing, "within one provider", async (t) => {
  await using server = await PostgresServer.start();
  await using router = await HostedRouter.start();
  const orders =
    `create role app role mover; grant create on schema public to app;
    create table orders (id serial primary key); alter table orders owner to app`;
  const withoutRoles = (script: string) =>
    script.replace(/create role [^;]*;/g, "");

  await t.step("the provider's objects at the target stay", async () => {
    await using moving = await Moving.create("same", router, server);
    const { sourceAdmin, targetAdmin } = moving;
    await sourceAdmin.unsafe(`${providers.services}; ${orders};
      alter table orders add buyer int default auth.uid() references auth.users`);
    await targetAdmin.unsafe(`${withoutRoles(providers.services)};
      alter table auth.users add newer int; alter schema public owner to host_admin;
      grant create on schema public to mover`);
    const dump = () =>
      server.dump(
        server.directUrl.replace(/postgres$/, "same_copy"),
        ...["--schema-only", "-n", "auth|vault|addons"],
      ).then((text) => text.replace(/^\\.*/gm, ""));
    const before = await dump();
    await moving.mirror({ tables: ["public.*"] });
    const report = await moving.cutover(78, "--prepare", "--partial");
    assertStringIncludes(
      report.warnings.join(),
      "orders_buyer_fkey may not work. It needs the table auth.users",
    );
    const statements = obstaclesOf(report).map(({ statement }) => statement);
    assertEquals(statements, ['GRANT CREATE ON SCHEMA public TO "app";']);
    await targetAdmin.unsafe(statements[0]!);
    await moving.cutover(0, "--prepare", "--partial");
    await moving.assertEqual(
      "select tableowner from pg_tables where tablename = 'orders'",
    );
    assertEquals(await dump(), before);
  });

  await t.step("a superuser at the target takes everything", async () => {
    await using moving = await Moving.create("whole", router, server);
    await moving.sourceAdmin.unsafe(`${providers.tools};
      create table orders (id serial primary key); alter table orders owner to mover;
      create function on_ddl() returns event_trigger language plpgsql as 'begin end';
      create event trigger watches on ddl_command_end execute function on_ddl()`);
    const url = server.directUrl.replace(/postgres$/, "whole_copy");
    await moving.mirror({}, { url });
    assertEquals((await moving.cutover(0, "--prepare")).warnings, []);
    await moving.cutover(0);
    await moving.assertEqualDumps();
  });
});
