/**
 * Goal: a switch from MariaDB leaves a working application, and takes nothing from another user of the target.
 * Method: each step sets up a target as users have it, follows the printed advice, and works as the role.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import {
  missing,
  obstaclesOf,
  recipe,
  run,
  withServers,
} from "./applications.ts";

shortenPolls();

const orders = "create table orders (id serial primary key, total int)";
const insert = "insert into orders (total) values (7) returning id";

testOrSkip(
  missing,
  "the application works after the switch",
  (t) =>
    withServers(async (create) => {
      /** A superuser runs the script at the target. */
      const start = async (id: string, script: string) => {
        const moving = await create(id);
        const as = (role: string, text: string) =>
          run(moving.targetUrl, role, text);
        await moving.source(
          "create table orders (id int auto_increment primary key, total int)",
          "insert into orders (total) values (5)",
        );
        await as("postgres", script);
        await moving.mirror({}, recipe);
        return { moving, as };
      };

      await t.step("a default must find its sequence", async () => {
        const { moving, as } = await start(
          "calls",
          `set role owner; create schema ids;
        create table orders (id serial primary key, total int); alter table orders alter id drop default`,
        );
        const refusal = async (object: string) => {
          const found = obstaclesOf(await moving.cutover(1, "--check"));
          assertEquals(found.map((it) => it.object), [object]);
          return found[0]!.statement;
        };
        await refusal("counter calls.orders.id");
        await as(
          "owner",
          `drop sequence orders_id_seq;
        alter table orders alter id set default nextval('"It''s"'::text)`,
        );
        await as("postgres", await refusal("sequence public.It's"));
        await as("owner", `alter sequence "It's" set schema ids`);
        await as("postgres", await refusal("search path of app"));
        await moving.cutover(0);
        assertEquals(await as("app", insert), "2");
      });

      await t.step("a role with grants can read its last id", async () => {
        const { moving, as } = await start("last", "");
        await moving.cutover(0, "--app-role", "web");
        assertEquals(await as("web", `${insert}; select lastval()`), "2");
      });

      await t.step(
        "views keep their rows, and a warning has the other grants",
        async () => {
          const { moving, as } = await start(
            "beside",
            `
        create function code() returns int language sql as 'select 1';
        revoke all on function code from public; grant all on function code to owner;
        create table sessions (id serial); grant all on sessions to app;
        set role owner; ${orders}; create schema ref; create table ref.rates as select 2 as rate;
        create table secrets as select 3 as n; alter table secrets enable row level security;
        create view prices as select total * rate from orders, ref.rates; create view shown as table secrets`,
          );
          const { warnings } = await moving.cutover(0);
          for (const role of ["owner", "app"]) {
            assertEquals(
              await as(
                role,
                "select concat((table prices), ' ', (table shown))",
              ),
              "10 3",
            );
          }
          await as(
            "postgres",
            /If it needs them, run: (.*)/.exec(warnings.join("\n"))![1]!,
          );
          assertEquals(
            await as(
              "app",
              "insert into sessions default values returning id + code() + (table ref.rates)",
            ),
            "4",
          );
        },
      );

      await t.step(
        "an owner of the database can be an administrator",
        async () => {
          const { moving, as } = await start(
            "guarded",
            `
        create role dba login; alter database guarded owner to dba; grant all on database guarded to owner;
        ${orders}; grant all on orders, orders_id_seq to owner`,
          );
          const words =
            "The role dba owns the database, but cannot use the tables";
          assertStringIncludes(
            (await moving.cutover(0, "--check")).warnings.join(),
            words,
          );
          await moving.cutover(1, "--check", "--app-role", "dba");
          await as("postgres", "alter role dba createrole");
          assertStringIncludes(
            (await moving.cutover(0)).warnings.join(),
            words,
          );
          assertEquals(await as("owner", insert), "2");
        },
      );

      await t.step(
        "the mirror goes on in tables that it has given away",
        async () => {
          const { moving, as } = await start("again", "");
          await moving.source(
            "alter table orders add changed timestamp default current_timestamp on update current_timestamp",
            "create table notes (id int primary key, about int, foreign key (about) references orders (id))",
            "create table spare (text text)",
          );
          await moving.cutover(0, "--prepare");
          // The run ends between its seal and the mark that makes the seal final.
          await as(
            "owner",
            `create function conveyor.fail() returns trigger language plpgsql as 'begin raise ''stop''; end';
        create trigger fail before update on conveyor.cutovers execute function conveyor.fail()`,
          );
          await moving.cutover(78);
          const owners =
            "select string_agg(distinct tableowner, ' ') from pg_tables where schemaname = 'public'";
          assertEquals(
            await as("owner", `drop function conveyor.fail cascade; ${owners}`),
            "app",
          );
          await moving.source(
            "insert into orders (total) values (6)",
            "alter table orders add note text, modify total bigint",
            "rename table notes to remarks",
            "drop table spare",
            "create table tags (id int auto_increment primary key)",
          );
          await moving.cutover(0);
          assertEquals(
            await as("app", `insert into tags default values; ${insert}`),
            "3",
          );
          assertEquals(await as("app", owners), "app");
        },
      );
    }),
);
