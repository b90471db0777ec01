/** `cutover` makes the schema of an application from the catalog of MySQL or MariaDB. */
import {
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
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
import type { Report } from "./moving.ts";
import { MySqlMoving } from "./mysql_moving.ts";

shortenPolls();

type Create = (id: string) => Promise<MySqlMoving>;

const now = "timestamp(6) not null default now(6) on update now(6)";
const indexes =
  `select replace(replace(indexdef, 'public.', ''), ' USING btree', '') from pg_indexes
  where schemaname = 'public' and indexname !~ 'pkey$' order by indexname`;

function obstacles({ differences }: Report): string[] {
  return differences.filter(({ state }) => state === "obstacle").map((
    { object },
  ) => object).sort();
}

function reasonOf({ differences }: Report, object: string): string {
  return differences.find((it) => it.object === object)!.reason;
}

async function schemaArrives(create: Create): Promise<void> {
  await using moving = await create("made");
  await moving.source(
    "set sql_mode = ''",
    `create table teams (id int unsigned auto_increment primary key, name varchar(40) not null unique,
      changed ${now}, key by_time (changed desc))`,
    String
      .raw`create table users (id bigint unsigned auto_increment primary key, team int unsigned,
      boss bigint unsigned, mail varchar(200) not null default 'it''s \\ é' comment 'DEFAULT 1', bio text,
      role enum('guest', 'admin') not null, zip int(5) zerofill default 42, debt decimal(5,2) default -1.5,
      tiny double default 1e-30, bits bit(3) default b'101', raw varbinary(4) default 'ab', note text default ('x'),
      since timestamp(3) null default '2020-01-02 03:04:05.5', born date not null default '0000-00-00',
      made datetime default now(), data json, changed ${now},
      unique key start (mail(3)), key by_mail (mail(20)), key by_bio (bio(10)), key by_time (changed),
      constraint of_team foreign key (team) references teams (id) on delete cascade,
      constraint of_boss foreign key (boss) references users (id) on delete set null)`,
    "insert into teams (id, name) values (1, 'red'), (2, 'old'), (90, 'gone')",
    "insert into users (team, mail) values (1, 'ann'), (2, 'bob')",
    "delete from teams where id > 1",
  );
  await moving.mirror();
  const { warnings } = await moving.cutover(0, "--prepare");
  assertMatch(
    warnings.join("\n"),
    /ignored letter case.*made.teams.name, made.users.start\n.*enums.*users.role\n.*zero date.*users.born\n.*substr.*users.by_bio\n/,
  );
  assertEquals((await moving.cutover(0, "--prepare")).changes, 0);
  await moving.cutover(0, "--check");
  await moving.cutover(0);
  assertEquals(await moving.texts(indexes), [
    "CREATE INDEX by_bio ON users (substr(bio, 1, 10))",
    "CREATE INDEX by_mail ON users (mail)",
    "CREATE INDEX of_boss ON users (boss)",
    "CREATE INDEX of_team ON users (team)",
    "CREATE UNIQUE INDEX start ON users (substr((mail)::text, 1, 3))",
    "CREATE INDEX teams_by_time ON teams (changed DESC)",
    "CREATE UNIQUE INDEX teams_name ON teams (name)",
    "CREATE INDEX users_by_time ON users (changed)",
  ]);
  assertEquals(
    await moving.texts("insert into teams (name) values ('new') returning id"),
    ["91"],
  );
  assertEquals(
    await moving.texts(
      `insert into users (team, boss) values (91, 1) returning concat_ws('|', id, mail, role, zip, debt, tiny, bits, raw,
      note, since = '2020-01-02 03:04:05.5Z', born, made between now() - interval '1 s' and now())`,
    ),
    [String.raw`3|it's \ é|guest|42|-1.50|1e-30|5|\x6162|x|t|t`],
  );
  const refused = {
    "insert into teams (name) values ('red')": "duplicate key",
    "insert into users (mail) values ('anna')": "duplicate key",
    "insert into teams (name) values (null)": "not-null",
    "insert into users (mail, team) values ('cy', 7)": "of_team",
  };
  for (const [text, words] of Object.entries(refused)) {
    await assertRejects(() => moving.texts(text), Error, words);
  }
  const moved = (change: string) =>
    moving.texts(
      `update users set ${change} where id = 1 returning changed = now()`,
    );
  assertEquals(await moved("bio = bio"), ["false"]);
  assertEquals(await moved("bio = 'new'"), ["true"]);
  assertEquals(await moved("bio = 'newer', changed = '2001-01-01'"), ["false"]);
  await moving.texts("alter table teams drop constraint teams_name");
  await moving.texts("delete from teams where id = 1");
  assertEquals(await moving.texts("select boss from users"), ["null"]);
}

async function migrationIsFollowed(create: Create): Promise<void> {
  await using moving = await create("migrated");
  await moving.source(
    `create table items (id int primary key, code int not null, size int not null default 1, mass int default 2,
      age int not null, unique key one_code (code), key by_size (size), unique key one_mass (id, mass))`,
    "insert into items values (1, 1, 1, 1, 1)",
  );
  await moving.mirror();
  await moving.cutover(0, "--prepare");
  await moving.texts("create index own on items (age)");
  // The mirror must take these rows, although the target has the old rules.
  await moving.source(
    "alter table items rename column code to label",
    "alter table items drop key one_code, drop key one_mass, drop key by_size, add key by_mass (mass), alter size set default 5, alter mass drop default",
    "alter table items modify label int null, modify age int null, add extra int not null default 7",
    "insert into items (id, label, mass) values (2, 1, 1), (3, null, 1)",
  );
  await moving.cutover(1, "--check");
  await moving.cutover(0, "--prepare");
  assertEquals(await moving.texts(indexes), [
    "CREATE INDEX by_mass ON items (mass)",
    "CREATE INDEX own ON items (age)",
  ]);
  assertEquals(await moving.texts("select count(*) from items"), ["3"]);
  assertEquals(
    await moving.texts(
      `select concat_ws(' ', column_name, is_nullable, column_default)
      from information_schema.columns where table_name = 'items' order by ordinal_position`,
    ),
    ["id NO", "label YES", "size NO 5", "mass YES", "age YES", "extra NO 7"],
  );
  assertEquals((await moving.cutover(0, "--prepare")).changes, 0);
}

async function sqlStaysBehind(create: Create): Promise<void> {
  await using moving = await create("behind");
  await moving.source(
    `create table notes (id int primary key, body text, token char(36) default (uuid()), size int,
      twice int as (size * 2) stored, fulltext words (body), constraint positive check (size > 0))`,
    "create view short as select id from notes",
    "create trigger fill before insert on notes for each row set new.size = 1",
    "create procedure tidy() delete from notes",
    "create event nightly on schedule every 1 day disable do call tidy()",
    "create user narrow identified by 'x'",
    "grant select on behind.* to narrow",
    "grant process, replication slave, replication client on *.* to narrow",
  );
  await moving.mirror({
    url: moving.sourceUrl.replace(/\/\/.*@/, "//narrow:x@"),
  });
  const [grant] = /GRANT .*/.exec(
    reasonOf(await moving.cutover(1, "--check"), "hidden programs behind"),
  )!;
  await moving.source(grant);
  await moving.cutover(78);
  await moving.texts("create view short as select id from notes");
  await moving.texts("alter table notes add check (size > 0)");
  const left = [
    "default behind.notes.token",
    "event behind.nightly",
    "generated column behind.notes.twice",
    "index behind.notes.words",
    "procedure behind.tidy",
    "trigger behind.fill",
  ];
  assertEquals(obstacles(await moving.cutover(1, "--check")), left);
  await moving.cutover(78, "--leave-out", "behind.notes.*");
  const { warnings } = await moving.cutover(0, "--leave-out", "*");
  for (const name of left) assertStringIncludes(`${warnings}`, name);
}

const brokenRows = [
  "set sql_mode = '', foreign_key_checks = 0",
  "create table shops (code varchar(9) primary key)",
  `create table sales (id int auto_increment primary key, shop varchar(9), day date not null,
    constraint of_shop foreign key (shop) references shops (code))`,
  "insert into shops values ('north')",
  `insert into sales values (1, 'north', '2020-02-29'), (2, 'gone', '2020-01-01'), (3, 'NORTH', '2020-01-01'),
    (4, null, '0000-00-00'), (5, null, '2020-01-00')`,
];

async function rowsAreNamed(create: Create): Promise<void> {
  await using moving = await create("broken");
  await moving.source(...brokenRows);
  await moving.mirror();
  const report = await moving.cutover(78, "--prepare", "--leave-out", "*");
  assertMatch(
    reasonOf(report, "foreign key broken.sales.of_shop"),
    /:\n {2}id = 2, shop = gone\n {2}id = 3, shop = NORTH\nMend/,
  );
  assertMatch(
    reasonOf(report, "not null broken.sales.day"),
    /:\n {2}id = 4, day = 0000-00-00\n {2}id = 5, day = 2020-01-00\nMend/,
  );
  await moving.source("delete from sales where id in (2, 3)");
  await moving.cutover(0, "--leave-out", "not null broken.sales.day");
  assertEquals(
    await moving.texts(
      "select convalidated from pg_constraint where contype = 'f'",
    ),
    ["true"],
  );
}

async function ownTablesStay(create: Create): Promise<void> {
  await using moving = await create("own");
  await moving.source(...brokenRows);
  await moving.target.unsafe(`create table shops (code text primary key);
    create table sales (id serial primary key, shop text, day date not null);
    create table visits (id int primary key, shop text constraint only_here references shops)`);
  await moving.source(
    "create table visits (id int primary key, shop varchar(9))",
    "insert into visits values (1, 'south')",
  );
  await moving.mirror({}, { foreign_keys: "at_switch" });
  assertMatch(
    reasonOf(await moving.cutover(78, "--check"), "not null own.sales.day"),
    /id = 4.*\n.*id = 5/,
  );
  await moving.texts("alter table sales alter day drop not null");
  await until(async () =>
    `${await moving.texts("select count(*) from sales")}` === "5"
  );
  const key = "foreign key own.sales.of_shop";
  const report = await moving.cutover(1, "--check");
  assertMatch(reasonOf(report, key), /id = 2, shop = gone/);
  assertMatch(
    reasonOf(report, "foreign key own.visits.only_here"),
    /id = 1, shop = south/,
  );
  await moving.source(
    "delete from sales where id in (2, 3)",
    "delete from visits",
  );
  assertMatch(
    reasonOf(await moving.cutover(1, "--check"), key),
    /lacks it.*ALTER TABLE/s,
  );
  const { warnings } = await moving.cutover(0, "--leave-out", key);
  assertMatch(
    `${warnings}`,
    /stay as they are: not null own.sales.day, index own.sales.of_shop/,
  );
  assertEquals(await moving.texts(indexes), []);
}

async function optionsApply(create: Create): Promise<void> {
  await using moving = await create("fitted");
  await moving.source(
    "create table Levels (Id tinyint primary key)",
    `create table Posts (Id bigint unsigned auto_increment primary key, Shown boolean not null default true,
      Due datetime default '2020-06-01 12:00:00', Level tinyint(1), Parent bigint unsigned,
      constraint OfLevel foreign key (Level) references Levels (Id),
      unique key OfPost (Parent), constraint OfPost foreign key (Parent) references Posts (Id)) auto_increment = 30`,
    "insert into Levels values (1)",
  );
  await moving.mirror(
    {},
    {
      lower_case: true,
      tinyint1: "boolean",
      unsigned_bigint: "bigint",
      time_zone: "Europe/Berlin",
    },
  );
  await moving.source("insert into Posts (Level) values (1)");
  const reason = reasonOf(
    await moving.cutover(78, "--prepare"),
    "foreign key fitted.Posts.OfLevel",
  );
  await moving.texts(/ALTER .*;/.exec(reason)![0]);
  await moving.cutover(0);
  assertEquals(
    await moving.texts(
      "insert into posts (level, parent) values (1, 30) returning concat(id, shown, due = '2020-06-01 10:00Z')",
    ),
    ["31tt"],
  );
  await assertRejects(
    () => moving.texts("update posts set level = 2"),
    Error,
    "oflevel",
  );
}

for (const flavor of flavors) {
  testOrSkip(
    mysqlMissing(flavor) ?? postgresMissing,
    `a schema from ${flavor}`,
    async (t) => {
      await using from = await MySqlServer.start({ flavor, superuser: false });
      await using server = await PostgresServer.start({ superuser: false });
      await using router = await EmbeddedRouter.start();
      const create: Create = (id) =>
        MySqlMoving.create(id, router, from, server);
      const steps = {
        "an application's first acts behave as before": schemaArrives,
        "a migration stops no mirror, and is followed": migrationIsFollowed,
        "SQL stays behind only at the user's word": sqlStaysBehind,
        "names and types follow the mirror's options": optionsApply,
        "orphans and zero dates are named": rowsAreNamed,
        "the application's tables keep their schema": ownTablesStay,
      };
      for (const [name, step] of Object.entries(steps)) {
        await t.step(name, () => step(create));
      }
    },
  );
}
