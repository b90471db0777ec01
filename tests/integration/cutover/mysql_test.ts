/** An application leaves MySQL or MariaDB for tables that it has made itself. Nobody is a superuser. */
import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { Connection } from "../../../lib/connectors/mysql/connection.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { MySqlMoving } from "./mysql_moving.ts";

shortenPolls();

const own = { replace_rows: true, foreign_keys: "at_switch" };

/** The migrations have given the kinds other numbers at the target. */
async function fill(moving: MySqlMoving): Promise<void> {
  await moving.source(
    "create table kinds (id int auto_increment primary key, label varchar(9) not null unique)",
    "insert into kinds (label) values ('a'), ('b'), ('c')",
    `create table items (id int auto_increment primary key, kind int not null, twice int as (2 * kind),
      foreign key (kind) references kinds (id) on delete cascade)`,
    "insert into items (kind) values (1), (2), (3)",
    "create table notes (text text)",
    "insert into notes values ('x'), ('x')",
    "create table history (id int primary key)",
    "insert into history values (1)",
  );
  await moving.target.unsafe(`
    create table kinds (id int generated always as identity primary key, label varchar(9) not null);
    create unique index on kinds (lower(label));
    insert into kinds (label) values ('c'), ('a'), ('z'), ('b');
    create table items (id smallserial primary key, twice int generated always as (2 * kind) stored,
      kind int not null constraint "Of kind" references kinds on delete cascade deferrable initially deferred);
    insert into items (kind) values (4), (4), (4), (3);
    create table notes (text text); create table history (id int); insert into history values (2)`);
}

async function moveOwnTables(t: Deno.TestContext, moving: MySqlMoving) {
  const { router, from, target } = moving, source = { exclude: ["history"] };
  const cutover = (code: number, ...flags: string[]) =>
    moving.cutover(code, "--leave-out", "shop.history", ...flags);
  await fill(moving);

  await t.step("apply names the options that such tables need", async () => {
    const refusal = async (options: object) =>
      (await router.tryApply(moving.pipeline(source, options))).stderr;
    assertStringIncludes(await refusal({}), "set replace_rows: true");
    assertStringIncludes(
      await refusal({ replace_rows: true }),
      "set foreign_keys: at_switch",
    );
    await moving.mirror(source, own);
  });

  await t.step("the check names what would be lost or fail", async () => {
    const objects = async (report: ReturnType<typeof cutover>) =>
      (await report).differences.flatMap((it) => it.at_switch ? [] : it.object);
    assertEquals(await objects(moving.cutover(1, "--check")), [
      "table shop.history",
    ]);
    await moving.source("alter table items auto_increment = 40000");
    assertEquals(await objects(cutover(1, "--check")), [
      "sequence public.items_id_seq",
    ]);
    await target.unsafe(
      "alter table items alter id type int; alter sequence items_id_seq as int",
    );
    await cutover(0, "--check");
  });

  await t.step("an open transaction stops the switch", async () => {
    const application = new Connection({ url: moving.sourceUrl });
    try {
      await application.ready();
      await application.query("begin");
      await application.query("delete from kinds where id = 3");
      assertStringIncludes(
        (await cutover(69)).stderr,
        "an open transaction of owner",
      );
      await application.query("commit");
    } finally {
      application.close();
    }
  });

  await t.step(
    "the switch sets the counters, and restores the keys",
    async () => {
      // MySQL keeps this answer for a day.
      await moving.source(
        "select auto_increment from information_schema.tables where table_schema = 'shop'",
      );
      await moving.source(
        "insert into kinds values (70, 'd')",
        "delete from kinds where id = 70",
      );
      await from.query(
        "create database other",
        "create table other.log (id serial)",
      );
      let isOver = false;
      const switched = cutover(0).finally(() => isOver = true);
      while (!isOver) {
        await from.query("use other", "insert into log select sleep(0.1)");
      }
      await switched;
      await target.unsafe(
        `insert into items (kind) values (71); insert into kinds (label) values ('e');
      insert into notes values ('y')`,
      );
      assertEquals(
        await moving.texts(
          "select concat(items.id, label, twice) from items join kinds on kinds.id = kind order by 1",
        ),
        ["1a2", "2b4", "40000e142"],
      );
      assertEquals(
        await moving.texts(
          "select notes::text from notes union all select id::text from history order by 1",
        ),
        ["(x)", "(x)", "(y)", "2"],
      );
      await assertRejects(
        () => target`insert into items (kind) values (3)`,
        Error,
        "Of kind",
      );
    },
  );

  await t.step("a later write is named", async () => {
    await cutover(0);
    await moving.source(
      "update kinds set label = 'f' where id = 1",
      "truncate notes",
    );
    assertStringIncludes(
      (await cutover(78)).stderr,
      "lacks these changes: table shop.kinds, a statement TRUNCATE",
    );
  });

  await t.step("a mirror that starts again leaves the keys", async () => {
    await router.ctl("enable", "shop");
    await until(
      async () =>
        (await router.ctl("status", "shop")).stdout.includes("(cut over)"),
      100,
    );
    assertEquals(
      await moving.texts(
        "select conname from pg_constraint where contype = 'f'",
      ),
      ["Of kind"],
    );
    await router.ctl("delete", "shop", "--force");
  });
}

async function endEarly(moving: MySqlMoving): Promise<void> {
  const { from, router } = moving;
  await fill(moving);
  await from.query(
    "create user reader identified by 'dolphin'",
    "grant select, trigger, event, execute on early.* to reader",
    "grant replication slave, replication client on *.* to reader",
  );
  const url = moving.sourceUrl.replace("owner", "reader");
  await moving.mirror({ url, exclude: ["history"] }, own);
  const { warnings } = await moving.cutover(0, "--prepare", "--partial");
  await from.query(/GRANT PROCESS.*/.exec(warnings.join("\n"))![0]);
  const later = await moving.cutover(0, "--check", "--partial");
  assertEquals(later.warnings.filter((it) => it.includes("PROCESS")), []);
  await moving.source("insert into items (id, kind) values (50, 1)");
  const { stdout, stderr } = await router.ctl("delete", "early", "--force");
  assertStringIncludes(stdout + stderr, 'conveyor.lifted_keys: "Of kind"');
  assertStringIncludes(stdout + stderr, "counters: public.items_id_seq");
}

/** Only the target has the first key. The switch also freezes the source. */
async function liftKeys(moving: MySqlMoving): Promise<void> {
  const { router, target } = moving;
  await moving.source(
    "create table kinds (id int primary key)",
    "create table items (id int primary key, a int, b int, foreign key (b) references kinds (id))",
    "set foreign_key_checks = 0",
    "insert into items values (1, null, 9)",
  );
  await target.unsafe(`create table kinds (id int primary key);
    create table items (id int primary key, a int references kinds, b int references kinds)`);
  await moving.mirror({}, own);
  const flags = ["--leave-out", "foreign key lifted.items.items_b_fkey"];
  const advice = async (...flags: string[]) =>
    (await moving.cutover(1, "--check", ...flags)).differences[0]!.reason;
  assertStringIncludes(await advice(), `--leave-out '${flags[1]}'`);
  await moving.source("alter table items rename column a to kind");
  assertStringIncludes(await advice(...flags), "Make it at the target");
  await target`alter table items add constraint items_a_fkey foreign key (kind) references kinds`;
  await moving.source("insert into items (id) values (2)");
  if (moving.from.flavor === "mariadb") {
    await moving.source("set global log_bin_trust_function_creators = 1");
  }
  const { warnings } = await moving.defaultCutover(0, ...flags);
  for (
    const write of [
      "insert into kinds values (1)",
      "update items set b = null",
      "delete from items",
    ]
  ) {
    await assertRejects(
      () => moving.source(write),
      Error,
      moving.from.flavor === "mysql" ? "read only" : "frozen",
    );
  }
  assertStringIncludes(warnings.join(), `do not come back: ${flags[1]}`);
  assertEquals(
    await moving.texts(
      "select conname from pg_constraint where contype = 'f' and convalidated",
    ),
    ["items_a_fkey"],
  );
  await router.ctl("delete", "lifted");
}

/** Hibernate draws its ids from such a sequence, and no column names it. */
async function moveSequence(moving: MySqlMoving): Promise<void> {
  await moving.source(
    "create table items (id int primary key)",
    "create sequence Items_SEQ increment 50 nocache",
    "insert into items values (nextval(Items_SEQ)), (nextval(Items_SEQ))",
  );
  await moving.target`create sequence items_seq increment 50`;
  await moving.mirror();
  await moving.cutover(0);
  assertEquals(await moving.texts("select nextval('items_seq')"), ["101"]);
}

for (const flavor of flavors) {
  testOrSkip(
    mysqlMissing(flavor) ?? postgresMissing,
    `cutover from ${flavor}`,
    async (t) => {
      await using from = await MySqlServer.start({ flavor, superuser: false });
      await using server = await PostgresServer.start({ superuser: false });
      await using router = await EmbeddedRouter.start();
      await using shop = await MySqlMoving.create("shop", router, from, server);
      await moveOwnTables(t, shop);
      await t.step("tables outside the search path get a warning", async () => {
        await using far = await MySqlMoving.create("far", router, from, server);
        await far.source("create table items (id int primary key)");
        await far.mirror({}, { table: "far.{{table}}" });
        const { warnings } = await far.cutover(0, "--prepare");
        assertStringIncludes(warnings.join(), "No table is in the search path");
      });
      await t.step("a lifted key comes back, or is named", async () => {
        await using it = await MySqlMoving.create(
          "lifted",
          router,
          from,
          server,
        );
        await liftKeys(it);
      });
      await t.step({
        name: "a sequence goes on where it was",
        ignore: flavor === "mysql",
        async fn() {
          await using it = await MySqlMoving.create(
            "drawn",
            router,
            from,
            server,
          );
          await moveSequence(it);
        },
      });
      await t.step("a reader can prepare, and delete warns", async () => {
        await using early = await MySqlMoving.create(
          "early",
          router,
          from,
          server,
        );
        await endEarly(early);
      });
    },
  );
}
