/**
 * Goal: `cutover` mends the target after any migration. Method: each kind of migration of the random test
 * of mirrors runs on tables of its own, before or after `--prepare`. All but one run only with `-- long`.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { churnSql, kinds, Scene } from "../mirror/migrations/scene.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { Moving } from "./moving.ts";

for (const flag of Deno.args.includes("long") ? ["--check", "--prepare"] : []) {
  testOrSkip(
    postgresMissing,
    `cutover follows all migrations after ${flag}`,
    async () => {
      await using server = await PostgresServer.start();
      await using router = await EmbeddedRouter.start();
      await using moving = await Moving.create("shop", router, server);
      const scenes = Object.keys(kinds).map((name, at) =>
        new Scene(`k${100 + at}`, [name])
      );
      await moving.source.unsafe(churnSql);
      for (const { setupSql } of scenes) await moving.source.unsafe(setupSql);
      await moving.mirror();
      await moving.cutover(flag === "--check" ? 1 : 0, flag);
      for (const step of scenes.flatMap((it) => it.migrate(it.kindNames[0]!))) {
        await moving.source.unsafe(step);
      }
      await moving.cutover(0);
      await moving.assertEqualDumps();
      await moving.assertEqualData();
    },
  );
}

const logs = `create table logs (day int primary key) partition by range (day);
  create table old partition of logs for values from (0) to (10);
  create table rest partition of logs default; insert into logs values (1), (20)`;

for (const isPrepared of Deno.args.includes("long") ? [false, true] : []) {
  testOrSkip(
    postgresMissing,
    `cutover sets the rows of old partitions aside${
      isPrepared ? ", prepared early" : ""
    }`,
    async () => {
      await using server = await PostgresServer.start();
      await using router = await EmbeddedRouter.start();
      await using moving = await Moving.create("shop", router, server);
      await moving.source.unsafe(logs);
      await moving.mirror({ old_partitions: "keep" });
      await moving.cutover(
        isPrepared ? 0 : 1,
        isPrepared ? "--prepare" : "--check",
      );
      await moving.source`drop table old`;
      await moving.cutover(0);
      await moving.assertEqualData();
      assertEquals(
        [...await moving.target`table conveyor.kept_logs_old_1`],
        [{
          day: 1,
        }],
      );
    },
  );
}

if (Deno.args.includes("long")) {
  testOrSkip(
    postgresMissing,
    "cutover does not wait for a table that the source has dropped",
    async () => {
      await using server = await PostgresServer.start();
      await using router = await EmbeddedRouter.start();
      await using moving = await Moving.create("shop", router, server);
      await moving.source.unsafe(
        `${logs}; create table drafts (id int primary key); insert into drafts values (1)`,
      );
      await moving
        .target`create table drafts (id int primary key check (id > 1))`;
      await moving.mirror();
      const { stderr } = await router.ctl("cutover", "shop", "--no-freeze");
      assertStringIncludes(stderr, "table public.drafts waits for a fix");
      await moving.source`drop table drafts`;
      await moving.cutover(0);
      await moving.assertEqualData();
    },
  );

  testOrSkip(
    postgresMissing,
    "cutover's advice removes old rows among new ones",
    async () => {
      await using server = await PostgresServer.start();
      await using router = await EmbeddedRouter.start();
      await using moving = await Moving.create("shop", router, server);
      await moving.source.unsafe(logs);
      await moving.mirror({ old_partitions: "keep" });
      await moving.cutover(0, "--prepare");
      await moving.source.unsafe("drop table old; insert into logs values (2)");
      const { stdout, stderr } = await router.ctl(
        "cutover",
        "shop",
        "--no-freeze",
      );
      assertStringIncludes(
        stdout + stderr,
        "Set old_partitions: remove, and run conveyor recopy",
      );
      await moving.mirror({ old_partitions: "remove" });
      await router.ctl("recopy", "shop");
      await moving.cutover(0);
      await moving.assertEqualData();
    },
  );
}

testOrSkip(
  postgresMissing,
  "cutover follows a partitioned table that was replaced",
  async () => {
    await using server = await PostgresServer.start();
    await using router = await EmbeddedRouter.start();
    await using moving = await Moving.create("shop", router, server);
    const kind = "new type of a partition key", scene = new Scene("k", [kind]);
    await moving.source.unsafe(churnSql);
    await moving.source.unsafe(scene.setupSql);
    await moving.mirror();
    await moving.cutover(0, "--prepare");
    for (const step of scene.migrate(kind)) await moving.source.unsafe(step);
    await moving.cutover(0);
    await moving.assertEqualDumps();
    await moving.assertEqualData();
  },
);

testOrSkip(
  postgresMissing,
  "a parent shows no rows of children that were set aside",
  async () => {
    await using server = await PostgresServer.start();
    await using router = await EmbeddedRouter.start();
    await using moving = await Moving.create("shop", router, server);
    await moving.source.unsafe(`
      create table logs (id int primary key, size text);
      create table freed (primary key (id)) inherits (logs);
      create table dropped (primary key (id)) inherits (logs);
      create table sales (id int primary key, size text);
      create table early_sales (primary key (id)) inherits (sales);
      create table summer_sales (primary key (id)) inherits (sales);
      insert into logs values (1, 'a'); insert into freed values (2, 'bb');
      insert into dropped values (3, 'ccc'); insert into early_sales values (4, 'dddd');
      insert into summer_sales values (5, 'eeeee')`);
    await moving.mirror();
    await moving.cutover(0, "--prepare");
    await moving.source.unsafe(`
      drop table dropped; alter table freed no inherit logs;
      alter table freed alter size type int using length(size);
      alter table sales alter size type int using length(size)`);
    await moving.cutover(0);
    await moving.assertEqualData();
    await moving.assertEqualDumps();
    assertEquals(
      [...await moving.target`table conveyor.kept_dropped_1`],
      [{ id: 3, size: "ccc" }],
    );
  },
);
