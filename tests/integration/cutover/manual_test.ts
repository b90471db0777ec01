/** Runs the page "Move an application" on the mirror of the manual, with users who are no superusers. */
import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import postgres from "postgres";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { scriptOf } from "./moving.ts";

function blocksOf(page: string, language: string): string[] {
  return scriptOf(`../../../docs/${page}`).split(`\`\`\`${language}\n`)
    .slice(1)
    .map((rest) => rest.split("```")[0]!.trim());
}

testOrSkip(postgresMissing, "the manual's cutover", async () => {
  await using server = await PostgresServer.start();
  const setup = blocksOf("tasks/mirror.md", "sql").slice(0, 2).join("");
  await server.restore(
    `create role app login password 'secret'; create database shop owner app; ${setup}
    create role admin login createdb createrole password 'secret'`,
  );
  const urlOf = (user: string, database: string) =>
    `postgres://${user}:secret@127.0.0.1:${server.port}/${database}`;
  await using clients = new AsyncDisposableStack();
  const appAt = (database: string) =>
    clients.adopt(postgres(urlOf("app", database)), (sql) => sql.end());
  const source = appAt("shop"), target = appAt("shop_copy");
  await source.unsafe(`
    create table customers (id serial primary key, email text unique);
    create table orders (id serial primary key, customer int references customers);
    create table history (note text);
    insert into customers (email) values ('ada@example.com'); insert into history values ('kept')`);
  await using router = await HostedRouter.start({
    env: {
      SOURCE_URL: urlOf("reader", "shop"),
      TARGET_URL: urlOf("writer", "shop_copy"),
    },
    deno: [
      "--allow-net=127.0.0.1",
      "--allow-run=pg_dump",
      "--allow-env",
      "--allow-read",
      "--allow-write",
      "--allow-sys",
    ],
  });
  await router.apply(blocksOf("tasks/mirror.md", "yaml")[0]!);
  const [grants] = blocksOf("tasks/cutover.md", "sql");
  const [setSequences] = blocksOf("reference/cutover.md", "sql");
  const [commands] = blocksOf("tasks/cutover.md", "sh");
  const [prepare, check, cutover, remove] = commands!.match(/^conveyor .*/gm)!;
  const run = async (command: string | undefined, code = 0) => {
    const ended = await router.ctl(...command!.split(" ").slice(1));
    assertEquals(ended.code, code, ended.stderr + ended.stdout);
    return ended;
  };
  const asAdmin = (script: string) =>
    server.restore(script, urlOf("admin", "shop_copy"));

  assertStringIncludes(
    (await run(prepare, 78)).stdout,
    'GRANT "app" TO "writer"',
  );
  await asAdmin(grants!);
  await run(prepare);
  await server.restore(setSequences!, urlOf("writer", "shop_copy"));
  await source.unsafe(
    "alter table orders add state text not null default 'new'",
  );
  assertStringIncludes((await run(check, 1)).stdout, "SET DEFAULT 'new'");
  const { stdout, stderr } = await run(cutover);
  assertStringIncludes(stderr, "the application can start at the target now");
  assertStringIncludes(stdout, "is cut over");
  await assertRejects(
    () => appAt("shop")`insert into history values ('forgotten job')`,
    Error,
    "read-only transaction",
  );
  assertEquals((await run(remove)).stderr, "");

  const [row] = await target`
    with added as (insert into customers (email) values ('bob@example.com') returning id)
    insert into orders (customer) select id from added
    returning customer, state, (select note from history)`;
  assertEquals(row, { customer: 2, state: "new", note: "kept" });
  assertEquals(
    [...await target`select convalidated from pg_constraint where contype = 'f'`],
    [{ convalidated: true }],
  );
  assertEquals(await server.count("pg_replication_slots"), 0);
});
