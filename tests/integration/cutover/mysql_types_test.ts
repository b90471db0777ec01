/** Each type of MySQL and MariaDB arrives as the manual says, or `cutover` names its column. */
import {
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { literal } from "../../../lib/connectors/postgres/mirror/sql_names.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
  numbersBelow,
} from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { MySqlMoving } from "./mysql_moving.ts";
import { type Sample, samplesOf } from "./mysql_types.ts";

shortenPolls();

type Create = (id: string) => Promise<MySqlMoving>;

const recipe = {
  ...{ replace_rows: true, foreign_keys: "at_switch", lower_case: true },
  ...{ tinyint1: "boolean", unsigned_bigint: "bigint" },
  time_zone: "Europe/Berlin",
};

function typesOf(moving: MySqlMoving, table: string): Promise<string[]> {
  return moving.texts(
    `select format_type(atttypid, atttypmod) from pg_attribute
    where attrelid = '${table}'::regclass and attnum > 1 and not attisdropped order by attnum`,
  );
}

const storedZone =
  "select setconfig::text from pg_db_role_setting join pg_database d on d.oid = setdatabase where datname = current_database()";

async function verify(moving: MySqlMoving, code = 0, ...flags: string[]) {
  const ended = await moving.router.ctl("verify", moving.id, ...flags);
  assertEquals(ended.code, code, ended.stdout + ended.stderr);
}

async function statusWith(
  { router, id }: MySqlMoving,
  words: RegExp,
): Promise<string> {
  let status = "";
  await until(async () =>
    words.test(status = (await router.ctl("status", id)).stdout)
  );
  return words.exec(status)![0];
}

/** The table `made` gets its types from `--prepare`, and `own` has each type that the manual names for an application. */
async function everyType(create: Create): Promise<void> {
  await using moving = await create("every");
  const hasVector = await moving.source(
    "create temporary table v (v vector(2))",
  )
    .then(() => true, () => false);
  const samples = (await samplesOf(moving.from.flavor))
    .filter(({ type }) => hasVector || type !== "vector(2)");
  const tables: Record<string, (Sample & { to: string })[]> = {
    made: samples.map((it) => ({ ...it, to: it.made })),
    own: samples.flatMap((it) =>
      [it.made, ...it.own].map((to) => ({ ...it, to }))
    ),
  };
  const rows = [0, 1, 2, 3, 4],
    valueOf = (it: Sample, row: number) => it.values[row];
  const insert = (start: number) =>
    moving.source(
      "set time_zone = '+00:00'",
      ...Object.entries(tables).map(([name, columns]) =>
        `insert into ${name} values ${
          rows.map((row) =>
            `(${start + row}, ${
              columns.map((it) => valueOf(it, row)?.[0] ?? "null")
            })`
          )
        }`
      ),
    );
  for (const [name, columns] of Object.entries(tables)) {
    await moving.source(
      `create table ${name} (id int primary key, ${
        columns.map((it, n) => `c${n} ${it.type} ${it.options} null`)
      })`,
    );
    await moving.texts(
      `create table ${
        name === "own" ? name : "expected"
      } (id int primary key, ${columns.map((it, n) => `c${n} ${it.to}`)})`,
    );
  }
  const expected = await typesOf(moving, "expected");
  await moving.texts("drop table expected");
  await insert(0);
  await moving.mirror({}, recipe);
  await verify(moving);
  await insert(10);
  const { warnings } = await moving.cutover(0, "--prepare");
  assertEquals(await typesOf(moving, "made"), expected);
  const named = warnings.filter((it) => !/ zone/.test(it)).join();
  assertEquals(
    samples.filter((_, n) => new RegExp(`made\\.c${n}\\b`).test(named)).map((
      it,
    ) => it.type),
    samples.filter((it) => it.isNamed).map((it) => it.type),
  );
  // These rows, and a second copy, meet the new types.
  await insert(20);
  await verify(moving);
  assertEquals(
    (await moving.router.ctl("recopy", "every", "every.made")).code,
    0,
  );
  assertEquals((await moving.cutover(0, "--prepare")).changes, 0);
  await moving.cutover(0);
  await moving.texts("set timezone = 'Europe/Berlin'");
  for (const [name, columns] of Object.entries(tables)) {
    for (const [n, { type, to, values }] of columns.entries()) {
      for (const [row, [sql, given]] of values.entries()) {
        const text = sql.startsWith("st_")
          ? `\\x${(await moving.source(`select hex(${sql}) as hex`))[0]!.hex}`
          : to === "uuid"
          ? given.replace("\\x", "")
          : given;
        // The type `json` has no operator.
        const column = to === "json" ? `c${n}::text` : `c${n}`;
        assertEquals(
          await moving.texts(
            `select id from ${name} where id % 10 = ${row} and ${column} = ${
              literal(text)
            } order by id`,
          ),
          [0, 10, 20].map((it) => `${it + row}`),
          `${type} as ${to}: ${text}, but ${await moving.texts(
            `select c${n}::text from ${name} order by id`,
          )}`,
        );
      }
    }
    const nulls = await moving.texts(
      `select count(*) from ${name} t where jsonb_strip_nulls(to_jsonb(t) - 'id') = '{}' and id % 10 = 4`,
    );
    assertEquals(nulls, ["3"]);
  }
}

async function sourceGrows(create: Create): Promise<void> {
  await using moving = await create("grown");
  await moving.source(
    String
      .raw`create table users (id int primary key, name varchar(3) not null default 'a' comment 'it''s; \\ "é"\n-- DEFAULT 1',
      is_on bit(1) not null default b'1' comment 'old', wakes time(3) default '07:00:00.5', seen timestamp null,
      mail varchar(9) comment 'theirs', secret int invisible, twice int as (id * 2) virtual, unique (name)) comment 'All $$ users'`,
    "create table slots (at time primary key, lasts time default '100:00:00')",
    "insert into users (id) values (1)",
    "insert into slots (at) values ('09:00')",
  );
  await moving.mirror({}, recipe);
  await verify(moving);
  await moving.target.unsafe(
    "alter table users alter mail type varchar(99); comment on column users.mail is 'mine'",
  );
  const flags = ["--leave-out", "generated column *"];
  const prepare = () => moving.cutover(0, "--prepare", ...flags);
  const comments = () =>
    moving.texts(
      "select description from pg_description where objoid = 'users'::regclass order by objsubid",
    );
  assertMatch(`${(await prepare()).warnings}`, /invisible.*users.secret/);
  assertEquals(await comments(), [
    "All $$ users",
    `it's; \\ "é"\n-- DEFAULT 1`,
    "old",
    "mine",
  ]);
  assertEquals(await typesOf(moving, "slots"), ["interval(0)"]);
  assertEquals((await prepare()).changes, 0);
  await moving.texts("create view names as select name from users");
  await moving.source(
    "alter table users modify name varchar(8) not null comment 'new'",
    `insert into users (id, name) select n + 10, concat('n', n) from ${
      numbersBelow(300)
    }`,
    "insert into slots (at) values ('10:00')",
  );
  await verify(moving);
  assertEquals(await moving.texts("select count(*) from names"), ["301"]);
  assertMatch(`${(await prepare()).warnings}`, /no length.*grown.users.name/);
  await moving.texts("drop view names");
  await moving.cutover(
    0,
    "--check",
    "--leave-out",
    "types of grown.users",
    ...flags,
  );
  await prepare();
  await moving.source(
    "update users set wakes = '-25:00:00' where id = 1",
    "alter table users modify is_on bit(8) default b'10', modify seen timestamp(3) null",
    "update users set is_on = 7, seen = '2026-01-01 00:00:00.5' where id = 1",
  );
  await verify(moving);
  await moving.cutover(0, ...flags);
  assertEquals((await typesOf(moving, "users")).slice(0, 5), [
    ...["character varying(8)", "bigint", "interval(3)"],
    ...["timestamp(3) with time zone", "character varying(99)"],
  ]);
  assertEquals(await comments(), ["All $$ users", "new", "mine"]);
  assertEquals(
    await moving.texts(
      "insert into users (id, name) values (2, 'b') returning concat_ws(' ', is_on, wakes)",
    ),
    ["2 07:00:00.5"],
  );
  assertEquals(
    await moving.texts("select count(*) from slots where at < '12:00'::time"),
    ["2"],
  );
}

async function flagsWork(create: Create): Promise<void> {
  for (const [id, options] of [["flags", recipe], ["numbers", {}]] as const) {
    await using moving = await create(id);
    await moving.source(
      "create table users (id int primary key, enabled bit(1) not null default b'1', key (enabled))",
      "insert into users values (1, 1), (2, 0)",
    );
    await moving.mirror({}, options);
    const { warnings } = await moving.cutover(0, "--prepare");
    const [step] = /ALTER TABLE .*;/.exec(warnings.join("\n")) ?? [];
    assertEquals(step === undefined, options === recipe);
    if (step) await moving.texts(step);
    await moving.source("insert into users values (3, 1)");
    await moving.cutover(0);
    await moving.texts("insert into users values (4, default), (5, false)");
    assertEquals(
      await moving.texts("select id from users where enabled order by id"),
      ["1", "3", "4"],
    );
  }
}

async function adviceWorks(create: Create): Promise<void> {
  await using moving = await create("advised");
  await moving.source(
    "create table jobs (id binary(16) primary key, lasts time, plain json, twice json)",
    String
      .raw`insert into jobs values (unhex(md5('a')), '1:00', '{"b":"\\":","a":1}', '{"a":1,"a":2}')`,
  );
  await moving.mirror({}, recipe);
  const { warnings } = await moving.cutover(0, "--prepare");
  const isMariaDb = moving.from.flavor === "mariadb";
  assertEquals(/stay texts.*jobs.twice/.test(`${warnings}`), isMariaDb);
  const [using] = /USING .*?::uuid/.exec(`${warnings}`)!;
  await moving.texts(
    `alter table jobs alter lasts type interval, alter id type uuid ${
      using.replace("…", "id")
    }`,
  );
  await moving.source("update jobs set lasts = '-1:00'");
  await moving.cutover(0);
  assertEquals(
    await moving.texts(
      `select concat_ws(' ', lasts, pg_typeof(twice)) from jobs where id = md5('a')::uuid and plain @> '{"a":1}'`,
    ),
    [`-01:00:00 ${isMariaDb ? "text" : "jsonb"}`],
  );
}

async function ownColumnsAreNamed(create: Create): Promise<void> {
  await using moving = await create("named");
  await moving.source(
    `create table posts (id int primary key, title varchar(20), at datetime(3), price decimal(8,3), mass double,
      code char(4), raw varbinary(9), page varbinary(9))`,
    "insert into posts values (1, 'a', '2026-01-01', 1.5, 0.5, 'ab', 'é', 'é')",
    "create table hits (at timestamp primary key, n int)",
    "set time_zone = '+00:00'",
    "insert into hits values ('2026-01-04 23:30', 1), ('2026-10-25 01:30', 2)",
  );
  await moving.target.unsafe(
    `create table posts (id int primary key, title varchar(9), at timestamp(0), price numeric(8,2), mass real,
      code char(4), raw text, page text);
    create table hits (at timestamp(0) primary key, n int)`,
  );
  await moving.mirror({}, recipe);
  await verify(moving);
  // A target can have this time in UTC.
  await moving.texts("update hits set at = '2026-01-04 23:30' where n = 1");
  await verify(moving, 1);
  await verify(moving, 0, "--repair");
  assertEquals(await moving.texts("select at::text from hits order by n"), [
    "2026-01-05 00:30:00",
    "2026-10-25 02:30:00",
  ]);
  await moving.source(
    "set time_zone = '+00:00'",
    "insert into hits values ('2026-10-25 00:30', 3)",
  );
  await statusWith(moving, /cannot keep the value "2026-10-25T00:30:00Z"/);
  await moving.source("delete from hits where n = 3");
  await moving.router.ctl("recopy", "named", "named.hits");
  await until(async () =>
    (await moving.router.ctl("verify", "named")).code === 0
  );

  const { warnings, differences } = await moving.cutover(1, "--check");
  for (
    const words of [
      /"time_zone" is Europe\/Berlin, but .*: named.hits.at$/m,
      /fewer digits.*: named.posts.title, named.posts.at, named.posts.price, named.posts.mass$/m,
      /add spaces.*: named.posts.code$/m,
    ]
  ) assertMatch(warnings.join("\n"), words);
  const [raw, page] = differences.map(({ reason }) => reason);
  await moving.texts(/ALTER .*/.exec(raw!)![0]);
  assertMatch(page!, /bytes_as_text: true/);
  await moving.cutover(0, "--check", "--leave-out", "type named.posts.page");
  await moving.mirror({}, { ...recipe, bytes_as_text: true });
  await verify(moving, 0, "--repair");
  await moving.cutover(0);
  assertEquals(await moving.texts("select concat(raw, page) from posts"), [
    "\\xc3a9é",
  ]);
}

/** As in a wiki or a ticket system that keeps its texts as bytes only in MySQL. */
async function bytesBecomeTexts(create: Create): Promise<void> {
  await using moving = await create("wiki");
  await moving.source(
    "create table pages (title varbinary(20) primary key, body longblob, kind varbinary(9))",
    "insert into pages values ('Zoë', 'a\\\\b', 'talk'), ('b', '', null), ('c', null, null)",
  );
  await moving.target.unsafe(`create type kind as enum ('talk');
    create table pages (title varchar(20) primary key, body text, kind kind)`);
  await moving.mirror({}, recipe);
  await statusWith(moving, /bytes_as_text: true/);
  await moving.mirror({}, { ...recipe, bytes_as_text: true });
  await moving.source(
    "update pages set title = 'ü', body = '🐛' where title = 'b'",
    "delete from pages where title = 'c'",
  );
  await until(async () =>
    (await moving.router.ctl("verify", "wiki")).code === 0
  );
  await moving.texts("insert into pages values ('extra')");
  await verify(moving, 1);
  await verify(moving, 0, "--repair");
  assertEquals(
    await moving.texts(
      `select concat_ws(' ', title, body, kind) from pages order by title collate "C"`,
    ),
    ["Zoë a\\b talk", "ü 🐛"],
  );
  await moving.source("insert into pages values ('d', x'ff', null)");
  await statusWith(moving, /cannot keep the value .*xff/);
}

async function zoneIsSet(create: Create): Promise<void> {
  await using moving = await create("zoned");
  await moving.source(
    "create table posts (id int primary key, at datetime)",
    "insert into posts values (1, '2026-07-01 12:00')",
  );
  await moving.mirror({}, { time_zone: "Asia/Kathmandu" });
  await moving.cutover(0, "--prepare");
  assertEquals(await moving.texts(storedZone), ["{TimeZone=Asia/Kathmandu}"]);
  await moving.cutover(0, "--check");
  await moving.cutover(0);
}

async function wallTimeDefaults(create: Create): Promise<void> {
  await using moving = await create("walls");
  await moving.source(
    "set time_zone = '+00:00'",
    `create table posts (id int primary key, due timestamp not null default '2020-01-01 12:00:00',
      seen timestamp not null default current_timestamp on update current_timestamp)`,
    "insert into posts (id) values (1)",
  );
  await moving.mirror({}, recipe);
  await verify(moving);
  await moving.texts(
    `alter table posts ${
      ["due", "seen"].map((it) =>
        `alter ${it} type timestamp using ${it} at time zone 'Europe/Berlin'`
      )
    }`,
  );
  await moving.cutover(0, "--prepare");
  assertEquals(await moving.texts(storedZone), ["{TimeZone=Europe/Berlin}"]);
  await moving.cutover(0);
  await moving.texts("insert into posts (id) values (2)");
  assertEquals(await moving.texts("select distinct due::text from posts"), [
    "2020-01-01 13:00:00",
  ]);
}

async function keysKeepTheirEnds(create: Create): Promise<void> {
  await using moving = await create("linked");
  await moving.source(
    "create table slots (code varchar(3), is_on bit(1), at time(3), primary key (code, is_on, at))",
    `create table visits (id int primary key, code varchar(5), is_on bit(1), at time(3),
      foreign key (code, is_on, at) references slots (code, is_on, at))`,
    "insert into slots values ('a', 1, '09:00'), ('b', 0, '100:00:00')",
    "insert into visits values (1, 'a', 1, '09:00')",
  );
  await moving.mirror({}, recipe);
  const { warnings } = await moving.cutover(0, "--prepare");
  assertMatch(warnings.join("\n"), /stay texts.*slots.at, linked.visits.at/);
  await moving.source("insert into visits values (2, 'b', 0, '100:00:00')");
  await moving.cutover(0);
  await assertRejects(
    () => moving.texts("delete from slots where not is_on"),
    Error,
    "foreign key",
  );
}

async function oldTimes(create: Create): Promise<void> {
  await using moving = await create("old");
  const inOldFormat = (...statements: string[]) =>
    moving.source(
      "set global mysql56_temporal_format = off",
      ...statements,
      "set global mysql56_temporal_format = on",
    );
  const mend = (words: string) =>
    moving.source(...words.match(/ALTER TABLE \S+ FORCE/g)!);
  await inOldFormat("create table a (id int primary key, at datetime(3))");
  const { message } = await assertRejects(
    () => moving.mirror(),
    Error,
    'changes of "old.a": times are in the format of MariaDB 5.3',
  );
  await mend(message);
  await moving.mirror();
  await verify(moving);
  await inOldFormat(
    "create table b (id int primary key, at timestamp null, lasts time(2))",
    "insert into b values (1, now(), '1:00')",
    "create table c (id int primary key, b int, foreign key (b) references b (id) on delete cascade)",
    "insert into b (id) values (2)",
    "insert into c values (1, 1), (2, 2)",
  );
  const ids = (table: string, all: string) =>
    until(async () =>
      `${await moving.texts(`select id from ${table} order by id`).catch(() =>
        ""
      )}` === all
    );
  await ids("c", "1,2");
  await moving.source(
    "delete from b where id = 2",
    "insert into a values (1, now())",
  );
  await ids("c", "1");
  await ids("a", "1");
  await mend(await statusWith(moving, /ALTER TABLE `old`.`b` FORCE/));
  await ids("b", "1");

  // A mirrored table stays until its first change, also after an edit of the pipeline.
  await inOldFormat("alter table a force");
  await moving.mirror({ exclude: ["none"] });
  await verify(moving);
  await moving.source("insert into a values (2, now())");
  await statusWith(moving, /ALTER TABLE `old`.`a` FORCE/);
  const { stdout, stderr } = await moving.router.ctl(
    "cutover",
    "old",
    "--no-freeze",
  );
  assertStringIncludes(stdout + stderr, "old.a");
  await mend(await statusWith(moving, /ALTER TABLE `old`.`a` FORCE/));
  await ids("a", "1,2");
  await moving.cutover(0);
}

for (const flavor of flavors) {
  testOrSkip(
    mysqlMissing(flavor) ?? postgresMissing,
    `the types of ${flavor}`,
    async (t) => {
      await using from = await MySqlServer.start({ flavor, superuser: false });
      await using server = await PostgresServer.start({ superuser: false });
      await using router = await EmbeddedRouter.start();
      const create: Create = (id) =>
        MySqlMoving.create(id, router, from, server);
      const steps = {
        "each type arrives, by the copy and by the binlog": everyType,
        "sizes and comments arrive, and follow the source": sourceGrows,
        "a bit is a boolean, or is named": flagsWork,
        "columns of the application that differ are named": ownColumnsAreNamed,
        "the advice for UUIDs and durations works": adviceWorks,
        "the target gets the mirror's zone": zoneIsSet,
        "a default of a time without a zone is not shifted": wallTimeDefaults,
        "both ends of a foreign key can be compared": keysKeepTheirEnds,
        "bytes become the texts of the application": bytesBecomeTexts,
        ...flavor === "mariadb" &&
          { "old times are refused, with a way out": oldTimes },
      };
      for (const [name, step] of Object.entries(steps)) {
        await t.step(name, () => step(create));
      }
    },
  );
}
