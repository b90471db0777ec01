/** `cutover` names what an application would miss at the target: an extension, or data under another name. */
import { assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import {
  missing,
  obstaclesOf,
  recipe,
  run,
  withServers,
} from "./applications.ts";
import { Moving } from "./moving.ts";

shortenPolls();

const routine = (name: string, value: string) =>
  `create function ${name}() returns text language plpgsql as $$ begin return ${value}; end $$;`;

testOrSkip(postgresMissing, "extensions that functions call", async () => {
  await using server = await PostgresServer.start();
  await using router = await EmbeddedRouter.start();
  await using moving = await Moving.create("calls", router, server);
  await moving.sourceAdmin.unsafe(`
    create extension earthdistance cascade; create extension pgstattuple;
    create schema addons; grant usage on schema addons to public;
    create extension fuzzystrmatch schema addons; create extension pgcrypto schema addons;
    ${routine("of_provider", "pg_relpages('shops')")}`);
  await moving.source.unsafe(`create table shops (id int primary key);
    ${routine("radius", "earth()")} ${routine("sound", "addons.soundex('a')")}
    ${routine("harmless", "gen_random_uuid() || 'pg_relpages()'")}`);
  await moving.mirror({ tables: ["public.*"] });
  const report = await moving.cutover(78, "--prepare");
  const obstacles = obstaclesOf(report);
  assertEquals(obstacles.map((it) => it.object), ["extension earthdistance"]);
  assertMatch(report.warnings.join("\n"), /of_provider\(\) may not work/);
  assertMatch(report.warnings.join("\n"), /provider's: .*extension pgcrypto/);

  const waiver = /--leave-out '(.*)'/.exec(obstacles[0]!.reason)![1]!;
  const { warnings } = await moving.cutover(
    0,
    "--prepare",
    "--leave-out",
    waiver,
  );
  assertMatch(warnings.join("\n"), /radius\(\) may not work/);

  await moving.targetAdmin.unsafe(obstacles[0]!.statement);
  await moving.cutover(0);
  await moving.assertEqual("select radius(), sound(), length(harmless())");
});

testOrSkip(
  missing,
  "additions to the application's schema",
  () =>
    withServers(async (create) => {
      const moving = await create("shop");
      await moving.source(
        "create table user (id int primary key)",
        "create table item (id int primary key, `desc` text)",
      );
      await run(
        moving.targetUrl,
        "owner",
        "create table app_user (id int primary key); create table item (id int primary key, description text)",
      );
      await moving.mirror({}, recipe);
      await moving.cutover(0, "--prepare");
      await moving.source("alter table item add later int");
      const { warnings } = await moving.cutover(0);
      assertMatch(
        warnings.join("\n"),
        /added them: table public.user, column public.item.desc, column public.item.later\. .*fill: table public.app_user, column public.item.description$/m,
      );
    }),
);
