/** Goal: a foreign key that a user adds at the target under `at_switch` comes back, or the cutover names it. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type postgres from "postgres";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { Moving } from "./moving.ts";
import { MySqlMoving } from "./mysql_moving.ts";

shortenPolls();

const lifting = { foreign_keys: "at_switch", replace_rows: true };
const tables = [
  "create table kinds (id int primary key)",
  "create table items (id int primary key, a int, b int, constraint of_b foreign key (b) references kinds (id))",
];
const writes = [
  "insert into kinds values (1)",
  "insert into items values (1, 1, 1)",
];
const all = ["of_a", "of_b", "of_trial"];

async function keysAt(target: postgres.Sql): Promise<string[]> {
  const rows = await target`
    select conname from pg_constraint where contype = 'f' and connamespace = 'public'::regnamespace order by 1`;
  return rows.map(({ conname }) => conname);
}

/** Adds the source's key and two others, and lets the mirror drop them. */
async function addKeys(
  moving: Moving | MySqlMoving,
  write: () => PromiseLike<unknown>,
): Promise<void> {
  const { id, router, target } = moving;
  await moving.mirror({}, lifting);
  await moving.cutover(0, "--prepare");
  await router.ctl("disable", id);
  await target.unsafe(`
    alter table items add constraint of_a foreign key (a) references kinds,
      add constraint of_b foreign key (b) references kinds;
    create table trial (kind int constraint of_trial references kinds)`);
  await router.ctl("enable", id);
  await write();
  await until(async () => (await keysAt(target)).length === 0);
}

testOrSkip(postgresMissing, "keys of a trial, from PostgreSQL", async (t) => {
  await using server = await PostgresServer.start();
  await using router = await EmbeddedRouter.start();
  const tried = async (id: string) => {
    const moving = await Moving.create(id, router, server);
    await moving.source.unsafe(tables.join(";"));
    await addKeys(moving, () => moving.source.unsafe(writes.join(";")));
    return moving;
  };

  await t.step("the cutover names the keys that the source lacks", async () => {
    await using moving = await tried("shop");
    const advice = async (...flags: string[]) =>
      (await moving.cutover(0, ...flags)).warnings.flatMap((it) =>
        /after the switch: (.*)/.exec(it)?.[1] ?? []
      );
    const statements = await advice("--check");
    assertEquals(await advice(), statements);
    await moving.target.unsafe(statements.join(""));
    assertEquals(await keysAt(moving.target), all);
  });

  await t.step("delete names them", async () => {
    await using moving = await tried("ended");
    const { stderr } = await router.ctl("delete", moving.id, "--force");
    assertStringIncludes(stderr, `lifted_keys: ${all.join(", ")}`);
  });
});

testOrSkip(
  mysqlMissing("mariadb") ?? postgresMissing,
  "keys of a trial come back from MariaDB, also under a later pipeline",
  async () => {
    const asUser = { superuser: false };
    await using from = await MySqlServer.start({
      flavor: "mariadb",
      ...asUser,
    });
    await using server = await PostgresServer.start(asUser);
    await using router = await EmbeddedRouter.start();
    await using moving = await MySqlMoving.create("shop", router, from, server);
    await moving.source(...tables);
    await addKeys(moving, () => moving.source(...writes));
    await router.ctl("delete", "shop", "--force");
    // Otherwise `apply` refuses these tables, and advises this.
    await moving.target`delete from conveyor.mirror_tables`;
    const pipeline = JSON.parse(moving.pipeline({}, lifting));
    await router.apply(JSON.stringify({ ...pipeline, id: "later" }));
    const { code, stderr } = await router.ctl(
      "cutover",
      "later",
      "--no-freeze",
    );
    assertEquals(code, 0, stderr);
    assertEquals(await keysAt(moving.target), all);
  },
);

testOrSkip(
  mysqlMissing("mariadb") ?? postgresMissing,
  "a trial's key that replaces a dropped key of its name is named, with its repair",
  async () => {
    const asUser = { superuser: false };
    await using from = await MySqlServer.start({
      flavor: "mariadb",
      ...asUser,
    });
    await using server = await PostgresServer.start(asUser);
    await using router = await HostedRouter.start();
    await using moving = await MySqlMoving.create("shop", router, from, server);
    const { target } = moving;
    const items = (
      ofA: string,
    ) => `create table items (id int primary key, a int, b int,
        constraint of_a foreign key (a) references kinds (id) ${ofA},
        constraint "Of b" foreign key (b) references kinds (id) on delete cascade on update cascade)`;
    await moving.source(
      tables[0]!,
      items("on delete restrict").replaceAll('"', "`"),
      ...writes,
    );
    await target.unsafe(`${tables[0]}; ${items("deferrable")}`);
    const advice = async (...flags: string[]) =>
      (await moving.cutover(0, ...flags)).warnings.flatMap((it) =>
        /after the switch: (.*)/.exec(it)?.[1] ?? []
      );
    await moving.mirror({}, lifting);
    assertEquals(await advice("--prepare"), []);
    await router.ctl("disable", "shop");
    await target`alter table items add constraint "Of b" foreign key (b) references kinds deferrable`;
    await router.ctl("enable", "shop");
    await moving.source("insert into items values (2, null, 1)");
    await until(async () => (await keysAt(target)).length === 0);
    const statements = await advice("--check");
    assertEquals(await advice(), statements);
    assertMatch(
      router.process.lines.join("\n"),
      /has replaced a dropped key.*earlier.*ON DELETE CASCADE/,
    );
    await target.unsafe(statements.join(""));
    assertEquals(
      await moving.texts(
        "select pg_get_constraintdef(oid) from pg_constraint where conname = 'Of b'",
      ),
      ["FOREIGN KEY (b) REFERENCES kinds(id) ON UPDATE CASCADE ON DELETE CASCADE DEFERRABLE"],
    );
  },
);
