/**
 * Goal: after `cutover`, the target has the source's whole schema and data. Method: a schema with every
 * kind of object moves, with migrations on the way, and `pg_dump` reads both sides. `-- long` adds
 * PostgreSQL 18, a superuser's objects, and a target that came from a dump.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import {
  home18,
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { tlsFolder } from "../../fixtures/servers/server_program.ts";
import { Moving, scriptOf } from "./moving.ts";

/** Runs the output of `--check` with psql. */
async function runCheck(moving: Moving): Promise<string> {
  const { id, router, server, targetUrl } = moving;
  const { code, stdout, stderr } = await router.ctl(
    "cutover",
    id,
    "--no-freeze",
    "--check",
  );
  assertEquals(code, 1, stderr);
  await server.restore(stdout, targetUrl);
  return stdout;
}

testOrSkip(postgresMissing, "every kind of object moves", async (t) => {
  await using server = await PostgresServer.start();
  // With this flag, other Workers can start no program.
  await using router = await HostedRouter.start({
    args: ["--connector-hosts=127.0.0.1,localhost"],
  });
  await using moving = await Moving.create("shop", router, server);
  const { source, target } = moving;
  await moving.createEveryObject();
  await target`create table own as select 1 as id`;
  await moving.mirror(
    {},
    {
      url: moving.targetUrl.replace("127.0.0.1", "localhost"),
      tls: { ca: await Deno.readTextFile(`${tlsFolder}/ca.pem`) },
    },
  );

  await t.step(
    "--prepare builds the schema, and the mirror goes on",
    async () => {
      const { warnings } = await moving.cutover(0, "--prepare");
      assertEquals(warnings, [
        "Only the target has these, and they stay: table public.own",
      ]);
      await target`drop table own`;
      await source`insert into customers (email, age) values ('new@example.com', 30)`;
    },
  );

  await t.step("the statements of --check bring later migrations", async () => {
    await source.unsafe(scriptOf("migrations.sql"));
    assertStringIncludes(
      await runCheck(moving),
      "-- index public.customers_role: missing\nCREATE UNIQUE INDEX customers_role",
    );
    const { differences } = await moving.cutover(0, "--check");
    assertEquals(differences.filter(({ at_switch }) => !at_switch), []);
  });

  await t.step(
    "the switch leaves equal dumps, rows and sequences",
    async () => {
      const { phase, copies } = await moving.cutover(0);
      assertEquals(
        [phase, copies],
        ["switched", [
          "public.cache",
          "public.history",
          "large objects",
        ]],
      );
      assertEquals(await moving.hasSlot(), false);
      assertEquals(
        router.process.lines.filter((line) => line.includes("takes room")),
        [],
      );
      await moving.assertEqualDumps();
      await moving.assertEqualData();
      await moving.assertEqual(
        "select lo_get(4711), setconfig from pg_db_role_setting, pg_database d where d.oid = setdatabase and datname = current_database()",
      );
      assertEquals(
        [...await target`select count(joined)::int from conveyor.kept_customers_1`],
        [{ count: 21 }],
      );
    },
  );

  await t.step(
    "another run changes nothing, and names a late write",
    async () => {
      await target`insert into jobs default values`;
      await moving.cutover(0);
      assertEquals(
        [...await target`select id, nextval('jobs_id_seq') from jobs`],
        [{ id: 21, nextval: "22" }],
      );
      await source`update animals set name = 'late'`;
      await source`select lo_put(4711, 0, 'L')`;
      assertStringIncludes(
        (await moving.cutover(78)).stderr,
        "the target lacks these changes: table public.animals, table public.dogs, large objects",
      );
      assertStringIncludes(
        (await router.ctl("delete", "shop")).stderr,
        "the target lacks these changes: table public.animals, table public.dogs",
      );
    },
  );
});

const variants = [
  ["by the statements of --check", undefined, undefined],
  ["into a dump", undefined, undefined],
  ["with a superuser", undefined, undefined],
  ["to PostgreSQL 18", undefined, 18],
  ["within PostgreSQL 18", 18, 18],
] as const;

for (const [how, from, to] of Deno.args.includes("long") ? variants : []) {
  testOrSkip(postgresMissing, `every kind of object moves ${how}`, async () => {
    await using old = await PostgresServer.start(from);
    await using server = await PostgresServer.start(to);
    const PATH = `${to ? `${home18}/bin:` : ""}${Deno.env.get("PATH")}`;
    await using router = await HostedRouter.start({ env: { PATH } });
    await using moving = await Moving.create("shop", router, server, old);
    await moving.createEveryObject();
    if (how === "with a superuser") {
      for (const { sql } of [old, server]) {
        await sql`alter role mover superuser`;
      }
      await moving.source.unsafe(scriptOf("superuser_objects.sql"));
    }
    if (how === "into a dump") {
      await moving.allowReplica();
      await server.restore(
        await server.dumpSchema(moving.sourceUrl),
        moving.targetUrl.replace("mover", "postgres"),
      );
      await moving
        .target`alter table places alter ticket set generated by default`;
    }
    await moving.mirror();
    if (how.endsWith("--check")) {
      await runCheck(moving);
      await moving.cutover(0, "--check");
    } else await moving.cutover(0, "--prepare");
    await moving.source.unsafe(scriptOf("migrations.sql"));
    await moving.cutover(0);
    // The versions print views and constraints in their own ways.
    if (from === to) await moving.assertEqualDumps();
    await moving.assertEqualData();
  });
}
