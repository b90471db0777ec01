/**
 * Goal: a table becomes the same through `copy`, `copy --query`, a mirror and `cutover`. Method: one table of MariaDB
 * goes each way into PostgreSQL, and one of PostgreSQL into SQLite. Their names, types, values and rules must be
 * equal, or be in way_differences.ts.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import type postgres from "postgres";
import { isUserComment } from "../../../lib/connectors/shared/sql/definitions/comments.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import { MySqlMoving } from "../cutover/mysql_moving.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import {
  type Difference,
  differences,
  longName,
  sqliteDifferences,
  type Way,
  withoutRules,
} from "./way_differences.ts";

shortenPolls();

type Facts = Record<string, string>;

const columns = {
  id: "int auto_increment primary key",
  si: "smallint not null default -7",
  big: "bigint unsigned default 18446744073709551615",
  price: "decimal(8,2) default 1.5",
  ratio: "double default 0.1",
  v: "varchar(20) not null default 'it''s' comment 'the code'",
  c: "char(4) default 'ab'",
  body: "text default 'long'",
  mood: "enum('sad', 'ok') not null",
  raw: "varbinary(4) default 'ab'",
  day: "date default '2020-01-02'",
  made: "datetime default current_timestamp",
  tenth: "datetime(1) default current_timestamp(1)",
  milli: "datetime(3) default current_timestamp(3)",
  micro: "datetime(6) default current_timestamp(6)",
  stamp: "timestamp null default '2020-01-02 03:04:05'",
  span: "time default '03:04:05'",
  doc: "json default '[1]'",
  xmin: "int default 1",
  [longName]: "int default 2",
};
const indexes =
  "key (si), key by_v (v(5)), key by_body (body(9)), unique key one (c(2), id)";
/** The digits of the columns that get the current time. */
const nowDigits = { made: 0, tenth: 1, milli: 3, micro: 6 };

async function columnFacts(sql: postgres.Sql): Promise<Facts> {
  const facts: Facts = {};
  const found =
    await sql`select attname as name, format_type(atttypid, atttypmod) as type
    from pg_attribute where attrelid = 't'::regclass and attnum > 0 order by attnum`;
  assertEquals(found.length, Object.keys(columns).length);
  for (const [n, source] of Object.keys(columns).entries()) {
    const { name, type } = found[n]!;
    const [row] = await sql`select ${sql(name)}::text as value from t`;
    facts[`name of ${source}`] = name.replace(/^n{54}/, "…");
    facts[`type of ${source}`] = type.replace(" without time zone", "");
    facts[`value of ${source}`] = row!.value;
  }
  return facts;
}

/** Inserts a row, and searches by an indexed column. */
async function ruleFacts(sql: postgres.Sql): Promise<Facts> {
  const facts: Facts = {};
  const { row, now } = (await sql`insert into t default values
    returning to_json(t) as row, to_json(localtimestamp) as now`)[0]!;
  for (const [name, digits] of Object.entries(nowDigits)) {
    const [seconds, fraction = ""] = now.split(".");
    assertEquals(
      row[name],
      seconds + `.${fraction.slice(0, digits)}`.replace(/\.?0*$/, ""),
    );
  }
  const found =
    await sql`select attname as name, attnotnull, col_description(attrelid, attnum) as comment,
      pg_get_expr(adbin, adrelid) as expression
    from pg_attribute left join pg_attrdef on (adrelid, adnum) = (attrelid, attnum)
    where attrelid = 't'::regclass and attnum > 0 order by attnum`;
  for (const [n, source] of Object.keys(columns).entries()) {
    const { name, attnotnull, comment, expression } = found[n]!;
    const [added] = await sql`select ${
      sql(name)
    }::text as value from t where id = ${row.id}`;
    facts[`rule: default of ${source}`] = name in nowDigits
      ? expression
      : added!.value;
    facts[`rule: not null of ${source}`] = `${attnotnull}`;
    facts[`rule: comment of ${source}`] = isUserComment(comment) ? comment : "";
  }
  for (
    const { indexname, indexdef }
      of await sql`select * from pg_indexes where tablename = 't'`
  ) {
    const kind = indexdef.includes("UNIQUE") ? "unique key" : "index";
    facts[`rule: ${kind} ${indexdef.split(" btree ")[1]}`] = indexname;
  }
  const search = await sql.unsafe(
    "set local enable_seqscan = off; explain select * from t where v = 'x'",
  ).simple();
  assertMatch(JSON.stringify(search), /by_v/);
  return facts;
}

function assertDifferences(
  ways: Partial<Record<Way, Facts>> & { readonly copy: Facts },
  listed: Readonly<Record<string, Difference>>,
): void {
  const names = new Set(Object.values(ways).flatMap(Object.keys));
  const found = Object.fromEntries([...names].flatMap((name) => {
    const copy = ways.copy[name];
    const others = Object.entries(ways)
      .filter(([way]) => !(name.startsWith("rule:") && way in withoutRules))
      .map(([way, facts]) => [way, facts[name]])
      .filter(([, fact]) => fact !== copy);
    return others.length > 0
      ? [[name, { copy, ...Object.fromEntries(others) }]]
      : [];
  }));
  const expected = Object.entries(listed)
    .map(([name, { reason: _, ...ways }]) => [name, ways]);
  assertEquals(found, Object.fromEntries(expected));
}

testOrSkip(
  postgresMissing ?? mysqlMissing("mariadb"),
  "one table differs between its four ways only for a listed reason",
  async () => {
    await using from = await MySqlServer.start({
      flavor: "mariadb",
      superuser: false,
    });
    await using server = await PostgresServer.start({ superuser: false });
    await using router = await EmbeddedRouter.start();
    const create = (id: string) => MySqlMoving.create(id, router, from, server);
    await using moved = await create("moved");
    await using copied = await create("copied");
    await using queried = await create("queried");
    await using chained = await create("chained");
    using folder = new OnceFolder();
    const run = async (source: string, to: MySqlMoving, flags = "") => {
      const { code, stderr } = await folder.shell(
        `copy '${source}' '${to.targetUrl}' --table t ${flags}`,
      );
      assertEquals(code, 0, stderr);
      return stderr;
    };
    const allFacts = async ({ target }: MySqlMoving) => ({
      ...await columnFacts(target),
      ...await ruleFacts(target),
    });
    const definitions = Object.entries(columns).map((it) => it.join(" "));
    await moved.source(
      `create table t (${definitions}, ${indexes})`,
      "insert into t () values ()",
      "create table zero (id int primary key, v text)",
      "insert into zero values (1, x'6100')",
    );
    const zeroIn = async (to: MySqlMoving) => ({
      "a zero byte": `${await to.texts("select v from zero")}`,
    });
    const copyZero = async (to: MySqlMoving, flags = "") => {
      const { code, stderr } = await folder.shell(
        `copy '${moved.sourceUrl}' '${to.targetUrl}' --table zero ${flags}`,
      );
      if (code === 0) return await zeroIn(to);
      assertMatch(stderr, /has a zero byte/);
      return { "a zero byte": "refused" };
    };

    const [said] = await Promise.all([
      run(moved.sourceUrl, copied),
      run(moved.sourceUrl, queried, "--query 'select * from t'"),
      moved.mirror(),
    ]);
    assertMatch(said, /Comments are left out.*t\.v/);
    assertMatch(said, /with substr\(\).*t\.by_body/);
    await copied.target`comment on table t is 'the stock'`;
    const saidAgain = await run(copied.targetUrl, chained);
    assertMatch(saidAgain, /Comments are left out/);
    assertEquals(saidAgain.match(/Defaults.*|Comments.*t\.\w/), null);
    await ruleFacts(chained.target);

    await until(async () =>
      (await moved.texts("select 1 from t, zero").catch(() => [])).length > 0
    );
    const mirror = {
      ...await columnFacts(moved.target),
      ...await zeroIn(moved),
    };
    await moved.cutover(0, "--prepare");
    assertEquals((await moved.cutover(0, "--prepare")).changes, 0);
    await moved.cutover(0);
    assertDifferences({
      copy: { ...await allFacts(copied), ...await copyZero(copied) },
      query: {
        ...await columnFacts(queried.target),
        ...await copyZero(queried, "--query 'select * from zero'"),
      },
      mirror,
      cutover: { ...await allFacts(moved), ...await zeroIn(moved) },
    }, differences);

    // The plan of a default and of an index changes with the type of its column.
    await copied.source(
      "create table t like moved.t",
      "insert into t () values ()",
      "alter table t modify v text, modify made datetime(3) default now(3)",
    );
    await run(copied.sourceUrl, copied, "--replace");
    const rules = await copied.texts(
      `select pg_get_indexdef('by_v'::regclass) || column_default
      from information_schema.columns where column_name = 'made'`,
    );
    assertMatch(`${rules}`, /substr.*milliseconds/);
  },
);

const postgresColumns = {
  id: "int primary key default 1",
  flag: "boolean default true",
  price: "numeric(8,2) default 1.5",
  ratio: "float8 default 0.1",
  v: "varchar(20) default '007'",
  c: "char(4) default 'ab'",
  raw: "bytea default 'ab'",
  day: "date default '2020-01-02'",
  stamp: "timestamptz default '2020-01-02 03:04:05Z'",
  doc: "jsonb default '[1]'",
  list: "int[] default '{1,2}'",
};

function sqliteFacts(path: string): Facts {
  using db = new DatabaseSync(path, { readOnly: true });
  const facts: Facts = {};
  for (const name of Object.keys(postgresColumns)) {
    const { type, value } = db.prepare(
      `select type, quote(${name}) as value from t, pragma_table_info('t') where name = ?`,
    ).get(name)!;
    facts[`type of ${name}`] = `${type}`;
    facts[`value of ${name}`] = `${value}`;
  }
  return facts;
}

testOrSkip(
  postgresMissing,
  "one table differs between its ways into SQLite only for a listed reason",
  async () => {
    await using server = await PostgresServer.start();
    using folder = new OnceFolder();
    const { directUrl: url } = server;
    const definitions = Object.entries(postgresColumns).map((it) =>
      it.join(" ")
    );
    await server.sql.unsafe(
      `create table t (${definitions}); insert into t default values`,
    );
    const read = { url, tables: ["public.t"], existing_rows: true };
    const write = { path: "mirror.db", mirror: true, table: "{{table}}" };
    folder.pipeline({
      read: { connector: { postgres: read } },
      write: { connector: { sqlite: write } },
    });
    const factsAfter = async (way: Way, line: string) => {
      const { code, stderr } = await folder.shell(line);
      assertEquals(code, 0, stderr);
      return sqliteFacts(`${folder.path}/${way}.db`);
    };
    assertDifferences({
      copy: await factsAfter("copy", `copy '${url}' copy.db --table t`),
      query: await factsAfter(
        "query",
        `copy '${url}' query.db --table t --query 'select * from t'`,
      ),
      mirror: await factsAfter("mirror", "once p.yaml --data-dir state"),
    }, sqliteDifferences);
  },
);
