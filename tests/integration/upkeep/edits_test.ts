/** Goal: a later run changes as little as it can. Method: each kind of database copies to its own kind. */
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { copy, type CopyOptions } from "../../../mod.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { assertRefusesRows } from "./refused_run.ts";
import { mysqlSite, postgresSite, type Site, sqliteSite } from "./sites.ts";

const update = { table: "t", key: "id" };
const view = { table: "v", into: "t" };
/** Without it, a run that has written nothing gives up after one second of trouble. */
const waitMs = 60_000;

async function edits(t: Deno.TestContext, from: Site, to: Site): Promise<void> {
  const run = async (options: CopyOptions) =>
    `${(await copy(from.url, to.url, { waitMs, ...options })).warnings}`;
  const migrate = async (...statements: string[]) => {
    for (const sql of statements) await from.query(sql);
  };
  const idsOf = async (test: string) =>
    (await to.query(`select id from t where ${test} order by id`)).map((it) =>
      it.id
    ).join();
  await migrate(
    "create table p (id int primary key)",
    `create table t (id int primary key, p int not null, code int not null default 3, at timestamp not null,
      constraint parent foreign key (p) references p (id))`,
    "create unique index codes on t (code desc)",
    "insert into p values (1)",
    "insert into t values (1, 1, 1, '2026-01-01 10:00:00')",
    "create view v as select * from t",
  );
  await run({ tables: "*" });
  const shape = await to.shape("t");

  await t.step(
    "a view leaves all rules, also if its rows are refused",
    async () => {
      await run({ ...view, key: "id" });
      await assertRefusesRows(run({ ...view, append: true }));
      assertEquals(await to.shape("t"), shape);
      assertEquals(await idsOf("true"), "1");
    },
  );

  await t.step(
    "only the rule that refuses a row goes, until the rows allow it",
    async () => {
      await migrate(
        "create table late (id int, p int, code int, at timestamp null)",
        "insert into late values (9, 1, 9, null)",
      );
      assertMatch(
        await run({ table: "late", into: "t", append: true }),
        /no longer allow[^;]*not null of t .at[^;]*$/,
      );
      assertEquals(await idsOf("at is null"), "9");
      await run(update);
      await migrate("update t set id = 2, code = 2");
      {
        await using _report = await to.report?.(["t", "p"]);
        assertEquals(await run({ table: "t", append: true }), "");
      }
      assertEquals(await idsOf("true"), "1,2,9");
      await to.query("delete from t where id = 9");
      assertMatch(await run(update), /are added.*not null of t .at/);
      assertEquals(await to.shape("t"), shape);
    },
  );

  await t.step(
    "a view with the name of the origin leaves the key and the user's edits",
    async () => {
      await migrate(
        "create table w (id int primary key, a int not null default 4, b int)",
        "create index bs on w (b)",
        "insert into w values (1, 1, 1)",
      );
      await run({ table: "w" });
      await to.query(
        `drop index bs ${to.url.startsWith("mysql") ? "on w" : ""}`,
      );
      const shape = await to.shape("w");
      await migrate(
        "alter table w rename to aside",
        "create view w as select id, b from aside",
      );
      await run({ table: "w", key: "id" });
      await assertRefusesRows(run({ table: "w", append: true }));
      assertEquals(await to.shape("w"), shape);
      await migrate("drop view w", "alter table aside rename to w");
      assertEquals(await run({ table: "w", key: "id" }), "");
      assertEquals(await to.shape("w"), shape);
    },
  );

  await t.step(
    "a source without the key's column can replace the table",
    async () => {
      await migrate("create view totals as select b from w");
      await run({ table: "totals", into: "w", replace: true });
      assertEquals(
        (await to.query("select * from w")).map((it) =>
          `${Object.entries(it)}`
        ),
        ["b,1"],
      );
    },
  );

  const rowsOf = async (table: string) =>
    (await to.query(`select * from ${table} order by 1, 2`)).map(Object.values)
      .join(" ");
  const dropIndex = (name: string, table: string) =>
    `drop index ${name} ${to.url.startsWith("mysql") ? `on ${table}` : ""}`;

  await t.step(
    "a replace from a keyless source takes repeated ids",
    async () => {
      await migrate(
        "create table k (id int primary key, a int)",
        "create index by_a on k (a)",
        "insert into k values (1, 1), (2, 2)",
        "create view twice as select nullif(id - id, 1) as id, a from k",
      );
      await run({ table: "k" });
      assertMatch(
        await run({ table: "twice", into: "k", replace: true }),
        /are dropped.*primary key of k/,
      );
      assertEquals(await rowsOf("k"), "0,1 0,2");
      await run({ table: "k", append: true });
      assertMatch(`${await to.shape("k")}`, /by_a/);
    },
  );

  await t.step(
    "a changed rule stays until the rows have come, or it refuses one",
    async () => {
      await migrate(
        "create table c (id int primary key, a int, b int)",
        "create index plain on c (b)",
        "create unique index single on c (a)",
        "insert into c values (1, 1, 1)",
      );
      await run({ table: "c" });
      const shape = await to.shape("c");
      await migrate(dropIndex("plain", "c"), "create index plain on c (b, id)");
      await migrate("update c set b = 3");
      let atDrop: Promise<string> | undefined;
      await run({
        table: "c",
        key: "id",
        onWarning: () => void (atDrop ??= rowsOf("c")),
      });
      assertEquals(await atDrop, "1,1,3");
      await migrate(
        dropIndex("single", "c"),
        "create unique index single on c (a, b)",
        "insert into c values (2, 1, 2)",
      );
      await run({ table: "c", key: "id" });
      assertEquals(await rowsOf("c"), "1,1,3 2,1,2");
      const now = await to.shape("c");
      assertEquals(now.length, shape.length);
      assertMatch(now.join("\n"), /plain.*b\W+id/);
      assertMatch(now.join("\n"), /single.*a\W+b/);
    },
  );

  await t.step(
    "a renamed origin hears of --replace, and a second source does not",
    async () => {
      await migrate(
        "create table second (id int primary key, a int, b int)",
        "create index own on second (b, a)",
        "insert into second values (5, 5, 5)",
        "alter table t rename to renamed",
      );
      assertEquals(await run({ table: "second", into: "c", key: "id" }), "");
      const renamed = { table: "renamed", into: "t" };
      assertEquals(await run({ ...renamed, key: "id" }), "");
      await migrate("create index times on renamed (at)");
      assertMatch(
        await run({ ...renamed, key: "id" }),
        /--replace.*index of t .at/,
      );
      await run({ ...renamed, replace: true });
      assertMatch(`${await to.shape("t")}`, /times/);
      assertEquals(await run({ ...renamed, key: "id" }), "");
    },
  );

  if (to.url.endsWith(".db")) return;
  await t.step(
    "another source leaves the types that hold its values",
    async () => {
      await migrate(
        "create table wide (id int primary key, n double precision, at timestamp(6) null)",
        "insert into wide values (1, 1.5, '2026-01-01 10:00:00')",
        "create table narrow (id int primary key, n int, at date)",
        "insert into narrow values (2, 2, '2026-01-02')",
      );
      await run({ table: "wide" });
      const shape = await to.shape("wide");
      await run({ table: "narrow", into: "wide", append: true });
      assertEquals(await to.shape("wide"), shape);
      assert(
        (await to.query(
          "select 1 from wide where n = 2 and at = '2026-01-02 00:00:00'",
        ))[0],
      );
    },
  );

  await t.step("another source widens a type only for a value", async () => {
    await migrate(
      "create table tight (id int primary key, n int default 5, code varchar(3), rate decimal(4, 2))",
      "insert into tight values (1, 1, 'a', 1)",
      "create table loose (id bigint, n bigint, code text, rate decimal(20, 6))",
      "insert into loose values (2, -2147483648, 'äöü', 99.99), (3, null, null, null)",
    );
    await run({ table: "tight" });
    const shape = await to.shape("tight");
    const load = { table: "loose", into: "tight" };
    {
      await using _report = await to.report?.(["tight"]);
      assertEquals(await run({ ...load, append: true }), "");
    }
    assertEquals(await to.shape("tight"), shape);
    assertEquals(
      await rowsOf("tight"),
      "1,1,a,1.00 2,-2147483648,äöü,99.99 3,,,",
    );

    const fitting = Array.from(
      { length: 30_000 },
      (_, i) => `(${i + 4}, 1, 'a', 1)`,
    );
    await migrate(
      "delete from loose",
      `insert into loose values ${fitting}`,
      "insert into loose values (40000, 2147483648, 'abc ', 0.125)",
    );
    await run({ ...load, append: true });
    const rows = (await rowsOf("tight")).split(/ (?=\d)/);
    assertEquals(rows.length, 30_004);
    assertEquals(rows.at(-1), "40000,2147483648,abc ,0.125000");
    assertMatch((await to.shape("tight")).join("\n"), /\bid`? int/);
    assertMatch((await to.shape("tight")).join("\n"), /\bn`? bigint.*5/);
  });

  await t.step(
    "a foreign key returns if only its parent outgrows the type",
    async () => {
      const create = (prefix: string, type: string) =>
        migrate(
          `create table ${prefix}up (id ${type} primary key)`,
          `create table ${prefix}down (id int primary key, up ${type}, constraint ${prefix}link foreign key (up) references ${prefix}up (id))`,
        );
      await create("a_", "int");
      await migrate(
        "insert into a_up values (1)",
        "insert into a_down values (1, 1)",
      );
      await run({ tables: "a_*" });
      await to.query("alter table a_up rename to b_up");
      await to.query("alter table a_down rename to b_down");
      await create("b_", "bigint");
      await migrate(
        "insert into b_up values (2), (3000000000)",
        "insert into b_down values (2, 2)",
      );
      await run({ tables: "b_*", append: true });
      assertEquals(await rowsOf("b_down"), "1,1 2,2");
      await to.query("insert into b_down values (3, 3000000000)");
      await assertRejects(() => to.query("insert into b_down values (4, 4)"));
    },
  );

  await t.step("the user's default and type outlast wider types", async () => {
    for (const mode of [{ key: "id" }, { replace: true }]) {
      const create = (columns: string) =>
        migrate(
          "drop table if exists u",
          `create table u (id int primary key, ${columns})`,
          "insert into u values (1, 1, 'a')",
        );
      await to.query("drop table if exists u");
      await create("qty int default 0, memo varchar(50)");
      await run({ table: "u", ...mode });
      await to.forgetInventory("u");
      const retype = to.url.startsWith("mysql")
        ? "modify memo"
        : "alter memo type";
      await to.query(`alter table u alter qty set default 7, ${retype} text`);
      await create("qty bigint default 0, memo varchar(100)");
      await run({ table: "u", ...mode });
      assertMatch(
        (await to.shape("u")).join("\n"),
        /memo`? text.*\n.*qty`? bigint.*7/,
      );
    }
  });
}

Deno.test("edits in sqlite", (t) =>
  inFolder(async (folder) =>
    edits(t, await sqliteSite(folder), await sqliteSite(folder))
  ));

Deno.test("a replace chooses another origin", () =>
  inFolder(async (folder) => {
    const from = await sqliteSite(folder);
    const to = await sqliteSite(folder);
    for (const table of ["t", "next"]) {
      await from.query(`create table ${table} (id int primary key, code int)`);
      await from.query(`insert into ${table} values (1, 1)`);
      await copy(from.url, to.url, { table, into: "t", replace: true });
    }
    await from.query("create index codes on next (code)");
    await copy(from.url, to.url, { table: "next", into: "t", key: "id" });
    assertMatch(`${await to.shape("t")}`, /codes/);
  }));

testOrSkip(postgresMissing, "edits in postgres", async (t) => {
  await using server = await PostgresServer.start();
  const from = await postgresSite(server);
  const to = await postgresSite(server);
  await edits(t, from, to);

  await t.step("a refused NULL rebuilds no index or key", async () => {
    const objects = () =>
      to.query(
        "select indexrelid::text from pg_index union select oid::text from pg_constraint where contype = 'f' order by 1",
      );
    const before = await objects();
    await copy(from.url, to.url, { table: "late", into: "t", append: true });
    assert((await to.query("select 1 from t where at is null"))[0]);
    assertEquals(await objects(), before);
  });
});

for (const flavor of flavors) {
  testOrSkip(mysqlMissing(flavor), `edits in ${flavor}`, async (t) => {
    await using server = await MySqlServer.start(flavor);
    const from = await mysqlSite(server);
    const to = await mysqlSite(server);
    await edits(t, from, to);

    await t.step("a login without ALTER hears what it lacks", async () => {
      await server.query(
        "create user writer identified by 'secret'",
        "grant select, insert, update on *.* to writer",
      );
      await from.query("alter table u modify qty decimal(30, 1)");
      await from.query("update u set qty = 1.5");
      const url = to.url.replace(/\/\/.*@/, "//writer:secret@");
      const options = { table: "u", key: "id" };
      await assertRejects(
        () => copy(from.url, url, options),
        Error,
        "Run once with a login",
      );
      await copy(from.url, to.url, options);
      assert((await to.query("select 1 from u where qty = 1.5"))[0]);
    });
  });
}
