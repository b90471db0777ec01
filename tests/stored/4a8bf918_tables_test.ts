/**
 * Goal: this version goes on from the marks, guards and half copies that release 4a8bf918 has left in databases.
 * Method: the release comes from the Git history.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import type { ServerProcessOptions } from "../fixtures/process/server_process.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { conveyor } from "../fixtures/releases/pipelines.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { Moving } from "../integration/cutover/moving.ts";
import { MySqlMoving } from "../integration/cutover/mysql_moving.ts";
import { mysqlMissing, MySqlServer } from "../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";
import { testHalfMirror } from "./half_mirror.ts";

const missing = postgresMissing ?? mysqlMissing("mysql") ??
  await releaseMissing("4a8bf918");
const before = ["--verify", "before"];
const shop = `
  create table kinds (id int primary key, name varchar(2));
  create table items (id int primary key, kind int references kinds (id));
  insert into kinds values (1, 'a');
  insert into items values (1, 1)`;

await testHalfMirror("4a8bf918", "mysql", "postgres", { isGrouped: true });

testOrSkip(
  missing,
  "the tables of release 4a8bf918",
  (t) =>
    withVersions("4a8bf918", async ({ released, present }) => {
      await using server = await PostgresServer.start({ superuser: false });
      await using mysql = await MySqlServer.start("mysql");

      await t.step("copied types and keys follow their source", async () => {
        const { sql, url } = server;
        const targets = [url.replace(/postgres$/, "night"), mysql.url];
        const copy = async (version: ServerProcessOptions) => {
          for (const target of targets) {
            const line = `copy ${url} ${target} --tables public.* --replace`;
            const { code, stderr } = await conveyor(version, line);
            assertEquals(code, 0, stderr);
          }
        };
        await sql`create database night`;
        await sql.unsafe(shop);
        await copy(released);
        await sql.unsafe(`alter table kinds alter name type varchar(9);
          insert into kinds values (2, 'longer'); update items set kind = 2; delete from kinds where id = 1`);
        await copy(present);
        const query = "select name, kind from kinds, items";
        assertEquals(await server.psql(targets[0]!, query), "longer|2");
        assertEquals(await mysql.query(query), [{ name: "longer", kind: 2 }]);
      });

      await using old = await HostedRouter.start(released);
      await using proven = await Moving.create("proven", old, server);
      await using deleted = await Moving.create("deleted", old, server);
      await using typed = await MySqlMoving.create("typed", old, mysql, server);
      for (const moving of [proven, deleted]) {
        await moving.source.unsafe(shop);
        await moving.mirror();
        await moving.defaultCutover(0, "--prepare", ...before);
      }
      await typed.source(
        "create table users (id int primary key, enabled bit(1))",
        "insert into users values (1, 1)",
      );
      await typed.mirror({}, { tinyint1: "boolean" });
      old.process.signal("SIGTERM");
      await old.process.ended();
      await using router = await HostedRouter.start(present);
      for (const moving of [proven, deleted, typed]) moving.router = router;

      await t.step("a guard names the table that others wrote", async () => {
        await proven.source`insert into items values (2, 1)`;
        await proven.target`update kinds set name = name`;
        const { since_proof } = await proven.cutover(0, ...before);
        assertEquals(since_proof, {
          changed_rows: 1,
          doubted: ["public.kinds"],
        });
        await proven.assertEqualDumps();
        await proven.assertEqualData();
      });

      await t.step("a table from MySQL gets the closer types", async () => {
        await typed.cutover(0);
        assertEquals(await typed.texts("select enabled::text from users"), [
          "true",
        ]);
      });

      await t.step("delete warns of a guard that it cannot reach", async () => {
        await server.kill();
        const { stderr } = await router.ctl("delete", "deleted", "--force");
        assertStringIncludes(stderr, "triggers");
      });
    }),
);
