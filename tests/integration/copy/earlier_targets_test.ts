/** Goal: a copy keeps the form of its source and of an existing target, or names the option for that. Method: `copy()`. */
import { DatabaseSync } from "node:sqlite";
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { copy } from "../../../mod.ts";
import { DownloadServer } from "../../fixtures/mocks/download_server.ts";
import { CopyFolder } from "../../fixtures/process/copy_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

const replace = { replace: true };

Deno.test("a SQLite file gets the values of another as they are", async () => {
  using folder = new CopyFolder();
  const from = `${folder.path}/a.db`;
  using source = new DatabaseSync(from);
  source.exec(
    `create table t (id integer primary key, value, price real, day date, at);
    insert into t values (1, 8080, 9.9, '31/01/2024', 'Feb 3, 2024'), (2, 'none', '', '01/02/2024', '-'),
      (3, 2.5, 'n/a', '', 'Feb 4, 2024'), (4, '7', 3.5, null, null)`,
  );
  const rows = (file: string) => folder.rows(file, "select * from t");
  for (const mode of [{}, replace, { key: "id" }]) {
    const { warnings } = await copy(from, `${folder.path}/b.db`, {
      table: "t",
      ...mode,
    });
    assertEquals([rows("b.db"), warnings], [rows("a.db"), []]);
  }
  await copy(from, `${folder.path}/c.db`, { table: "t", types: "auto" });
  assertEquals(rows("c.db")[1]!.slice(2, 4), [null, "2024-02-01"]);
});

Deno.test("a query between SQLite files keeps numbers beside texts", async () => {
  for (const mode of [replace, { key: "id" }]) {
    using folder = new CopyFolder();
    const rows = (file: string) => folder.rows(file, "select * from t");
    folder.rows("a.db", "create table t (id int, mixed, price real, n, word)");
    for (
      const values of [
        "(1, 80, 1.5, 1, 'a'), (2, 'none', 2.5, 2, 'b')",
        "(3, '7', '', '7', 7), (4, 2.5, 'n/a', 4, '')",
        "(5, '', 0.1, '-', null)",
      ]
    ) {
      folder.rows("a.db", `insert into t values ${values}`);
      const { warnings } = await copy(
        `${folder.path}/a.db`,
        `${folder.path}/b.db`,
        { query: "select * from t", table: "t", ...mode },
      );
      assertEquals([rows("b.db"), warnings], [rows("a.db"), []]);
    }
  }
});

Deno.test("a query between SQLite files keeps blobs beside other values", async () => {
  for (const mode of [replace, { key: "id" }]) {
    using folder = new CopyFolder();
    const rows = (file: string) =>
      folder.rows(file, "select quote(a), quote(b), quote(c), quote(d) from t");
    folder.rows("a.db", "create table t (id int, a, b blob, c text, d int)");
    for (
      const values of [
        "(1, x'00ff', x'01', 'a', 1), (2, 7, x'', 'b', 2)",
        "(3, '\\x00ff', 'word', x'02', x'03'), (4, x'', 2.5, '\\x02', null)",
      ]
    ) {
      folder.rows("a.db", `insert into t values ${values}`);
      const { warnings } = await copy(
        `${folder.path}/a.db`,
        `${folder.path}/b.db`,
        { query: "select * from t", table: "t", ...mode },
      );
      assertEquals([rows("b.db"), warnings], [rows("a.db"), []]);
    }
  }
});

Deno.test("a table between SQLite files keeps blobs beside other values", async () => {
  for (const mode of [replace, { key: "id" }]) {
    using folder = new CopyFolder();
    const rows = (file: string) =>
      folder.rows(file, "select quote(a), quote(b) from t");
    folder.rows("a.db", "create table t (id int primary key, a, b)");
    for (const values of ["(1, x'00', 1), (2, 7, 'a')", "(3, 'a', x'01')"]) {
      folder.rows("a.db", `insert into t values ${values}`);
      await copy(`${folder.path}/a.db`, `${folder.path}/b.db`, {
        table: "t",
        ...mode,
      });
      assertEquals(rows("b.db"), rows("a.db"));
    }
  }
});

Deno.test("a file or a folder is new only in its first run", async () => {
  using folder = new CopyFolder();
  folder.write("in.csv", "id\n1\n");
  for (const target of ["out.jsonl", "out/ --format jsonl"]) {
    const line = `conveyor copy in.csv ${target} --replace`;
    await folder.sh(`${line}\n${line}`, 0, /was written[^]*was replaced/);
  }
});

Deno.test("a set of tables does not miss the members that describe its pages", async () => {
  using folder = new CopyFolder();
  await using server = Deno.serve({
    hostname: "127.0.0.1",
    port: 0,
    onListen: () => {},
  }, ({ url }) => {
    const next = url.includes("?") ? null : "?page=2";
    return Response.json({
      users: [{ id: next ? 1 : 2 }],
      next,
      count: 2,
      account: "a",
      pages: [],
    });
  });
  const { warnings } = await copy(
    `http://127.0.0.1:${server.addr.port}/all`,
    `${folder.path}/a.db`,
    { tables: ["*"] },
  );
  assertEquals(folder.rows("a.db", "select id from users"), [[1], [2]]);
  assertMatch(`${warnings}`, /parts=\W+account\W+pages\W+$/);
});

Deno.test("an existing column with an inferred number type takes a text, and keeps its numbers", async () => {
  using folder = new CopyFolder();
  folder.rows("a.db", "create table t (id int primary key, v, p real)");
  folder.rows("a.db", "insert into t values (1, 80, 1.5), (2, 'none', '')");
  const mark = "/* typed by Conveyor */";
  for (
    const [file, mode] of [["b.db", replace], ["c.db", { key: "id" }]] as const
  ) {
    folder.rows(
      file,
      `create table "t" ("id" /* Conveyor copied this type */ INT not null, "v" ${mark} INTEGER, "p" ${mark} REAL, primary key ("id"))`,
    );
    folder.rows(file, "insert into t values (1, 80, 1.5), (2, null, null)");
    await copy(`${folder.path}/a.db`, `${folder.path}/${file}`, {
      table: "t",
      ...mode,
    });
    assertEquals(folder.rows(file, "select * from t"), [
      [1, 80, 1.5],
      [2, "none", ""],
    ]);
  }
});

Deno.test("a download stays with the table of its encoded name", async () => {
  await using server = new DownloadServer();
  using folder = new CopyFolder();
  server.files["/%C3%B6l.csv"] = { body: "id\n2\n" };
  const run = () =>
    copy(server.url("/%C3%B6l.csv"), `${folder.path}/a.db`, replace);
  folder.rows("a.db", "create table c3_b6l (id integer)");
  await run();
  assertEquals(folder.rows("a.db", "select * from c3_b6l"), [[2]]);
  folder.rows("a.db", "create table öl (id integer)");
  assertMatch((await run()).warnings.join(), /no longer to "c3_b6l"/);
  assertEquals(folder.rows("a.db", "select * from öl"), [[2]]);
});

Deno.test("an error in JSON is data if it fits its target", async () => {
  await using server = new DownloadServer();
  const orders = ["id,status", "1,paid", "2,open"];
  using folder = new CopyFolder().write("orders.csv", `${orders.join("\n")}\n`);
  const run = (answer: object, to: string, options: object) => {
    server.files["/health"] = { body: JSON.stringify(answer) };
    return copy(server.url("/health"), `${folder.path}/${to}`, options);
  };
  for (const mode of [replace, replace, { append: true }]) {
    await run({ status: "error" }, "a.db", mode);
  }
  await assertRejects(
    () => run({ error: "Expired" }, "a.db", replace),
    Error,
    "status 200",
  );
  assertEquals(folder.rows("a.db", "select * from health"), [
    ["error"],
    ["error"],
  ]);
  await assertRejects(
    () => run({ status: "error" }, "orders.csv", replace),
    Error,
    "status 200",
  );
  assertEquals(folder.lines("orders.csv"), orders);
});

Deno.test("an empty inbox names the option that allows it", async () => {
  using folder = new CopyFolder();
  const run = (read = {}) =>
    copy(`${folder.path}/*.csv`, `${folder.path}/a.db`, { append: true, read });
  await assertRejects(run, Error, "read: { require_files: false }");
  assertEquals((await run({ require_files: false })).read, 0);
});

testOrSkip(
  postgresMissing,
  "PostgreSQL keeps its targets and the order of a view, and names what differs",
  async () => {
    await using server = await PostgresServer.start();
    using folder = new CopyFolder().write("a.csv", "id\n1\n");
    const { url, sql } = server;
    const values = async (query: string) =>
      (await sql.unsafe(query).values()).flat();
    await sql.unsafe(`create table logs (id int); insert into logs values (1);
    create table logs_a () inherits (logs); insert into logs_a values (2);
    create table logs_b () inherits (logs); insert into logs_b values (3);
    create table logs_c as select 4 as id; alter extension plpgsql add table logs_c;
    create schema old; create table old.logs_a (id int); create table old.logs_c (id int);
    create table meters (id int);
    create view sorted as select n, repeat('x', 200) from generate_series(1, 100000) n order by n`);

    const read = { exclude: ["old.*"] };
    await copy(url, url, { tables: "logs*", read, into: "old", ...replace });
    assertEquals(await values("table old.logs"), [1, 3]);
    assertEquals(await values("table old.logs_a"), [2]);
    assertEquals(await values("table old.logs_c"), [4]);

    await copy(url, url, { table: "sorted", into: "ranks" });
    assertEquals(
      await values(
        "select count(*)::int from (select n, row_number() over () as at from ranks) t where n <> at",
      ),
      [0],
    );

    const load = `conveyor copy a.csv '${url}' --replace --table`;
    await folder.sh(
      `${load} '"METERS"'`,
      0,
      /"METERS" was written[^]*"meters" is another/,
    );
    await folder.sh(
      `PGOPTIONS=-cwork_mem=8MB ${load} meters`,
      0,
      /from PGOPTIONS[^]*"meters" was replaced/,
    );
    assertEquals(await values("table meters"), [1]);
    await folder.sh(
      `PGSSLMODE=verify-full ${load} meters`,
      78,
      /from PGSSLMODE/,
    );
  },
);

testOrSkip(
  mysqlMissing("mariadb"),
  "a view of MariaDB keeps its order",
  async () => {
    await using server = await MySqlServer.start("mariadb");
    await server.query(
      "create table t (id int primary key, f float, hidden float invisible)",
    );
    await server.query("insert into t values (1, 1), (2, 2)");
    await server.query("create view v as select * from t order by id desc");
    using folder = new CopyFolder();
    await copy(server.url, `${folder.path}/a.db`, { tables: ["t", "v"] });
    assertEquals(folder.rows("a.db", "select id from v"), [[2], [1]]);
    const { replace: tables, columns } = await copy(
      `${folder.path}/a.db`,
      server.url,
      { table: "v", into: "Wö", ...replace },
    );
    assertEquals([tables![0]!.is_new, columns!.length], [true, 2]);
  },
);
