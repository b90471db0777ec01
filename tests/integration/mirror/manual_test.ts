/** Runs "Mirror a database" of the manual with users who are no superusers, and the commands of a mirror. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { parse } from "yaml";
import { airports } from "../../demo/dataset.ts";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(postgresMissing, "the manual's mirror", async (t) => {
  await using server = await PostgresServer.start();
  const setup = blocksOf("docs/tasks/mirror.md", "sql").slice(0, 2).join("");
  for (
    const each of `create role app; create database shop owner app; ${setup}`
      .split(";")
  ) {
    await server.sql.unsafe(each);
  }
  await using clients = new AsyncDisposableStack();
  const clientOf = (name: string) =>
    clients.adopt(server.clientOf(name), (sql) => sql.end());
  const source = clientOf("shop"), target = clientOf("shop_copy");
  await source.unsafe(`set local role app;
    create table airports (code text primary key, name text, city text, state text);
    create table customers (id int primary key, email text);
    create table orders (id int primary key, total numeric(8, 2));
    create table history (note text);
    insert into customers values (1, 'ada@example.com');
    insert into orders select i, i / 4.0 from generate_series(1, 3000) i; analyze orders`);
  const places = Array.from(
    await airports(),
    ([code, rest]) => ({ code, ...rest }),
  );
  await source`insert into airports ${source(places)}`;
  const at = `secret@127.0.0.1:${server.port}`;
  await using router = await HostedRouter.start({
    env: {
      SOURCE_URL: `postgres://reader:${at}/shop`,
      TARGET_URL: `postgres://writer:${at}/shop_copy`,
    },
  });
  const [file, ...stages] = blocksOf("docs/tasks/mirror.md", "yaml");
  const mask = stages.find((stage) => stage.startsWith("- id: mask"));
  const sums = "select count(*), sum(total) from orders";
  const holds = (query: string, rows: unknown) =>
    until(async () =>
      JSON.stringify(await target.unsafe(query).catch(() => {})) ===
      JSON.stringify(rows)
    );
  const isEqual = async () => await holds(sums, await source.unsafe(sums));
  const shows = (text: RegExp) =>
    until(async () => text.test((await router.ctl("status", "shop")).stdout));

  await t.step(
    "copies and follows, and the status says what it waits for",
    async () => {
      assertStringIncludes(
        await router.apply(file!),
        "Table history is left out",
      );
      await source`delete from orders where id < 10`;
      await isEqual();
      const all = "select * from airports order by code";
      await holds(all, await source.unsafe(all));
      await source`update airports set name = upper(name) where state = 'WA'`;
      await holds(all, await source.unsafe(all));
      await shows(
        /LAG[^]*source .* [\d.]+ (bytes|.iB) [^]*3 of 4 tables copied, the slot holds [\d.]+ (bytes|.iB)[^]*history +left out +a fix: it has no key[^]*public.orders +following +about 3000/,
      );
      await source`revoke select on orders from app`;
      await router.ctl("recopy", "shop", "orders");
      await shows(
        /public.orders +copying +0 of about \d+ +the server .*permission denied/,
      );
      await source`grant select on orders to app`;
      await shows(/3 of 4 tables copied/);
    },
  );

  await t.step("recopy mends the target, through a function", async () => {
    const masked = parse(file!);
    masked.stages.push(...parse(mask!));
    masked.edges = ["read -> mask -> copy"];
    await router.apply(JSON.stringify(masked));
    await target.unsafe(
      "delete from orders where id = 20; insert into orders values (-1, 1)",
    );
    const unknown = await router.ctl("recopy", "shop", "order");
    assertStringIncludes(unknown.stderr, "the source has no such table");
    const { stdout } = await router.ctl("recopy", "shop");
    assertMatch(stdout, /public.customers .*\n.*public.orders/);
    await isEqual();
    await holds("select email from customers", [{ email: "hidden" }]);
  });

  await t.step("stops at a gap until recopy", async () => {
    await router.ctl("disable", "shop");
    await until(() =>
      server
        .sql`select pg_drop_replication_slot(slot_name) from pg_replication_slots`
        .then(() => true, () => false)
    );
    await source`delete from orders where id < 100`;
    await router.ctl("enable", "shop");
    await shows(/run: conveyor recopy shop. The source waits/);
    assertStringIncludes(
      (await router.ctl("recopy", "shop", "customers")).stdout,
      "public.orders",
    );
    await isEqual();
    await shows(/3 of 4 tables copied/);
    assertEquals((await router.ctl("gaps", "-o", "json")).stdout, "[]\n");
  });
});
