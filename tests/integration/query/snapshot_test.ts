/** Copies many tables from one snapshot with `once`, as a user who may only select, and asks the target. */
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals, assertMatch, assertThrows } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { withDatabase } from "../../../lib/connectors/postgres/database.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { assertTrips } from "../../fixtures/net/link.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { pgbouncerMissing } from "../../fixtures/servers/pgbouncer.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { readLargeTables } from "./large_tables.ts";
import { range, Runs } from "./runs.ts";
import { copy, eachTable } from "./snapshots.ts";

const shop = (
  schema: string,
) => `create schema ${schema}; set search_path = ${schema};
  create table staff (id int primary key, store int not null, boss int references staff);
  create table stores (id int primary key, head int not null references staff);
  alter table staff add foreign key (store) references stores;
  create table "Order Lines" (n int, store int references stores, price numeric(6, 2), primary key (store, n));
  create table notes (note text, at timestamptz);
  create table unused (id uuid primary key, tags text[], "Day" date);
  create table events (id bigint primary key) partition by range (id);
  create table events_low partition of events for values from (0) to (10);
  create table events_high partition of events default;
  create view shown as select id from staff; reset search_path;`;

const rows = `set search_path = shop;
  with s as (insert into stores values (1, 1)) insert into staff values (1, 1, 2), (2, 1, null);
  insert into "Order Lines" values (1, 1, 19.90), (2, 1, null);
  insert into notes values ('007', '2026-01-31 12:00+00'), ('007', '2026-01-31 12:00+00');
  insert into events values (1), (11); reset search_path`;

const names = ["Order Lines", "events", "notes", "staff", "stores", "unused"];

type Situation = (
  server: PostgresServer,
  folder: OnceFolder,
  from: (options?: object) => object,
) => Promise<void>;

const into = ({ url }: PostgresServer, schema: string, more: object = {}) => ({
  postgres: { url, table: `${schema}."${eachTable}"`, create: true, ...more },
});

async function tablesIn({ sql }: PostgresServer, schema: string) {
  const found = await sql`select tablename from pg_tables
    where schemaname = ${schema} order by tablename collate "C"`;
  return found.map(({ tablename }) => tablename);
}

async function assertCopied({ sql }: PostgresServer, schema: string) {
  for (const name of names) {
    const rowsOf = async (schema: string) => [
      ...await sql.unsafe(
        `select t::text from ${schema}."${name}" t order by 1`,
      ),
    ];
    assertEquals(await rowsOf(schema), await rowsOf("shop"), name);
  }
}

const situations: Record<string, Situation> = {
  async "a new schema gets the types and keys, and a second run is refused"(
    server,
    folder,
    from,
  ) {
    await copy(folder, from(), into(server, "a", { require_empty: true }));
    assertEquals(await tablesIn(server, "a"), names);
    await assertCopied(server, "a");
    const shapeOf = async (schema: string) => [
      ...await server.sql`select relname, array(
          select attname || ' ' || format_type(atttypid, atttypmod) from pg_attribute
          where attrelid = c.oid and attnum > 0 order by attnum) as columns,
        (select conname || pg_get_constraintdef(oid) from pg_constraint where conrelid = c.oid and contype = 'p')
        from pg_class c where relnamespace = ${schema}::regnamespace and relname in ${
          server.sql(names)
        } order by 1`,
    ];
    assertEquals(await shapeOf("a"), await shapeOf("shop"));
    const { error } = await folder.once("", 78);
    assertMatch(JSON.stringify(error), /has rows already/);
    await server.sql`insert into a.unused (id) values (gen_random_uuid())`;
    await copy(folder, from(), into(server, "a", { replace: true }));
    await assertCopied(server, "a");
    assertEquals(await tablesIn(server, "a"), names);
  },

  async "foreign keys of the target may form a cycle"(server, folder, from) {
    await server.sql.begin((sql) => sql.unsafe(shop("b")));
    for (const option of ["require_empty", "replace"]) {
      await copy(folder, from(), into(server, "b", { [option]: true }));
      await assertCopied(server, "b");
    }
  },

  async "rows are appended, or updated by each table's key"(
    server,
    folder,
    from,
  ) {
    const update = into(server, "c", { on_conflict: "update" });
    assertMatch(
      await copy(folder, from(), update, 78),
      /notes.*needs a unique key/,
    );
    assertEquals(await tablesIn(server, "c"), []);
    await copy(folder, from(), into(server, "c"));
    await server.sql`update c."Order Lines" set price = 0`;
    await copy(folder, from({ exclude: ["notes"] }), update);
    await assertCopied(server, "c");
  },

  async "an appended table comes after those that it refers to"(
    server,
    folder,
    from,
  ) {
    await server.sql.unsafe(
      `create schema d; create table d.stores (id int primary key, head int);
      create table d."Order Lines" (n int, store int references d.stores, price numeric)`,
    );
    await copy(folder, from(), into(server, "d"));
    assertEquals(await server.count("d.Order Lines"), 2);
    const stores = from({ snapshot: ["shop.stores"] });
    assertMatch(
      await copy(folder, stores, into(server, "d"), 78),
      /stores.* has rows already/,
    );
  },

  async "an append is not repeated after a broken connection"(
    server,
    folder,
    from,
  ) {
    await server.sql.unsafe(
      `create schema h; create table h.notes (note text, at timestamptz); create sequence h.tries;
      create function h.cut() returns trigger language plpgsql as
        'begin perform pg_terminate_backend(pg_backend_pid()) where nextval(''h.tries'') = 1; return new; end';
      create trigger cut before insert on h.notes for each row execute function h.cut()`,
    );
    assertMatch(
      await copy(
        folder,
        from({ snapshot: ["shop.notes"] }),
        into(server, "h"),
        78,
      ),
      /a repeat could double its rows/,
    );
    assertEquals(await server.count("h.notes"), 0);
    // The refused row splits the batch, so the connection breaks after a part has been committed.
    await server.sql.unsafe(
      `create schema halves; grant usage on schema halves to reader;
      create table halves.ids as select generate_series(1, 4) as id;
      create table h.ids (id int check (id <> 2)); alter sequence h.tries restart;
      create trigger cut before insert on h.ids for each row when (new.id = 4) execute function h.cut()`,
    );
    const ids = from({ snapshot: ["halves.ids"] });
    assertMatch(
      await copy(folder, ids, into(server, "h"), 78),
      /a repeat could double its rows/,
    );
    assertEquals(await server.count("h.ids"), 1);
  },

  async "what cannot be copied is named"(server, folder, from) {
    await server.sql.unsafe(
      `create schema odd; grant usage on schema odd to reader;
      create table odd.staff (id int); create table odd.closed (id int); create table odd.hidden (id int); create table odd.void ();
      revoke select on odd.closed from reader; alter table odd.hidden enable row level security`,
    );
    for (
      const [snapshot, reason] of [
        [["shop.*", "shop.stafff"], /shop.stafff.*did you mean shop.staff/],
        [
          ["odd.*"],
          /odd.closed.*no SELECT.*odd.hidden.*row security.*odd.void.*no columns/,
        ],
        [["*"], /did you mean a\.\*/],
        [["*.staff"], /would both go to the table/],
      ] as const
    ) {
      const source = from({ snapshot, exclude: ["a.*", "b.*", "c.*", "d.*"] });
      assertMatch(await copy(folder, source, into(server, "e"), 78), reason);
    }
    assertEquals(await tablesIn(server, "e"), []);
  },

  async "an empty table and an empty result create their targets"(
    { url },
    folder,
    from,
  ) {
    const to = (table: string) => ({
      sqlite: { path: "one.db", table, create: true, require_empty: true },
    });
    await copy(folder, from({ snapshot: ["shop.unused"] }), to("one"));
    await copy(folder, {
      postgres: { url, query: "select 1 as n where false" },
    }, to("two"));
    using file = new DatabaseSync(`${folder.path}/one.db`);
    const columns = file.prepare(
      `select t.name, c.name, c.type, pk from sqlite_schema t, pragma_table_info(t.name) c order by 1, cid`,
    );
    columns.setReturnArrays(true);
    assertEquals(
      columns.all().join(" "),
      "one,id,TEXT,1 one,tags,TEXT,0 one,Day,TEXT,0 two,n,INTEGER,0",
    );
  },

  async "the tables go through SQLite and back"(server, folder, from) {
    const sqlite = { path: "shop.db", table: eachTable, create: true };
    for (const option of ["require_empty", "replace"]) {
      await copy(folder, from(), { sqlite: { ...sqlite, [option]: true } });
    }
    await copy(
      folder,
      { sqlite: { path: "shop.db", snapshot: ["*"] } },
      into(server, "f"),
    );
    assertEquals(await tablesIn(server, "f"), names);
    const [found] = await server
      .sql`select (select sum(price)::text from f."Order Lines") as sum,
      (select count(*)::int from f.notes where note = '007') as notes,
      (select pg_get_constraintdef(oid) from pg_constraint where conrelid = 'f."Order Lines"'::regclass and contype = 'p') as key`;
    assertEquals(found, {
      sum: "19.9",
      notes: 2,
      key: "PRIMARY KEY (store, n)",
    });
  },

  async "a table has the rows of its children, and what * leaves out is named"(
    server,
    folder,
  ) {
    await server.sql.unsafe(
      `create schema geo; create schema chunks; set local search_path = geo;
      create table cities (id int primary key); create table chunks.old () inherits (cities);
      create table towns () inherits (cities); create table capitals (state text) inherits (cities);
      insert into chunks.old values (1); insert into towns values (1); insert into capitals values (2, 'a');
      create view large as table cities; create table grid (n int); alter extension plpgsql add table grid`,
    );
    const from = (snapshot: string[]) => ({
      postgres: { url: server.url, snapshot },
    });
    const report = await copy(folder, from(["geo.*"]), into(server, "i"));
    assertMatch(
      report,
      /Views are left out.*large.*left_out.*cities lacks capitals/,
    );
    assertEquals(await tablesIn(server, "i"), ["capitals", "cities"]);
    assertEquals(
      [await server.count("i.cities"), await server.count("i.capitals")],
      [2, 1],
    );
    await server.sql`create table public.cities_seen (n int)`;
    assertMatch(
      await copy(folder, from(["cit*"]), into(server, "j"), 78),
      /other schemas, such as .*geo.cities/,
    );
    await copy(folder, from(["geo.cities"]), into(server, "j"));
    assertEquals(await server.count("j.cities"), 3);
  },

  async "with definitions, a copy is the same table, also after a replace"(
    server,
    folder,
    from,
  ) {
    await server.sql.unsafe(
      `create schema app; grant usage on schema app to reader; set local search_path = app;
      create type mood as enum ('sad', 'ok'); create domain price as numeric(6, 2);
      create table users (id serial primary key, name char(8) not null unique, mood mood default 'ok',
        boss int references users on delete set null, seen timestamptz(3) default now(), tags varchar(3)[]);
      create table orders (id int primary key, "user" int references users deferrable initially deferred,
        total price check (total > 0), day date default current_date + 1);
      create table lines ("order" int references orders on delete cascade deferrable);
      create index newest on orders (day desc, total); create index lowered on users (lower(name));
      insert into users (name, boss) values ('Ann', 2), ('Bob', null);
      insert into orders values (1, 1, 9.9); insert into lines values (1)`,
    );
    await server.sql`create database other`;
    const url = server.url.replace(/\/postgres\b(?!:)/, "/other");
    const source = from({ snapshot: ["app.*"], definitions: true });
    const to = {
      postgres: { url, table: `app.${eachTable}`, create: true, replace: true },
    };
    const report = await copy(folder, source, to);
    for (
      const part of [
        /Checks.*orders_total_check/,
        /Indexes.*users.lowered/,
        /Defaults.*orders.day/,
      ]
    ) {
      assertMatch(report, part);
    }
    // The new row takes the name of a row that is gone.
    await server.sql.unsafe(
      `set local search_path = app; alter table orders drop constraint orders_total_check, alter day drop default;
      drop index lowered; delete from orders; delete from users where id = 1;
      insert into users (id, name) values (7, 'Ann'); insert into orders values (2, 7)`,
    );
    await copy(folder, source, to);
    const shape = `select array(
        select concat_ws(' ', attrelid::regclass, attname, format_type(atttypid, atttypmod), attnotnull,
          (select pg_get_expr(adbin, adrelid) from pg_attrdef where adrelid = attrelid and adnum = attnum and attname <> 'id'))
        from pg_attribute join pg_class c on c.oid = attrelid where relnamespace = 'app'::regnamespace and attnum > 0
        union all select conname || pg_get_constraintdef(oid) from pg_constraint where connamespace = 'app'::regnamespace
        union all select indexdef from pg_indexes where schemaname = 'app'
        union all select u::text from app.users u order by 1)::text as shape`;
    await withDatabase({ url, tls: undefined }, async (sql) => {
      assertEquals(
        (await sql.unsafe(shape))[0],
        (await server.sql.unsafe(shape))[0],
      );
      const [added] =
        await sql`insert into app.users (name) values ('Cy') returning id`;
      assertEquals(added, { id: 8 });
    });

    const sqlite = {
      path: "app.db",
      table: eachTable,
      create: true,
      replace: true,
    };
    await server.sql.unsafe(
      "create table app.seats (id int generated always as identity, place int constraint one unique deferrable)",
    );
    const changes = await copy(folder, source, { sqlite });
    assertMatch(changes, /orders.total .app.price to REAL/);
    assertMatch(changes, /GENERATED ALWAYS is left out.*seats.id/);
    assertMatch(changes, /DEFERRABLE is left out.*seats.one/);
    await server.sql`drop table app.seats`;
    await copy(folder, source, { sqlite });
    const padded = (name: string) =>
      copy(
        folder,
        { postgres: { url, query: `select ${name} from app.users` } },
        { sqlite: { ...sqlite, table: "names" } },
      );
    assertMatch(await padded("name"), /padding.*select ..name..::text/);
    assert(!(await padded("name::text")).includes("padding"));
    using file = new DatabaseSync(`${folder.path}/app.db`);
    assertEquals(
      file.prepare("select id from users where name = 'Ann'").get()?.id,
      7,
    );
    assertThrows(
      () => file.exec("insert into lines values (9)"),
      Error,
      "FOREIGN KEY",
    );
  },

  async "a replace follows the types of the source, and a later run adds a key"(
    server,
    folder,
    from,
  ) {
    await server.sql.unsafe(
      `create schema grows; grant usage on schema grows to reader; 
      create domain grows.code as int not null; create table grows.t (id grows.code, name varchar(2) default 'a', total numeric(3, 1)); insert into grows.t values (1)`,
    );
    const source = from({ snapshot: ["grows.t"], definitions: true });
    const replace = () =>
      copy(folder, source, into(server, "l", { replace: true }));
    await replace();
    await server.sql.unsafe(
      `alter table grows.t alter name type varchar(9); update grows.t set name = 'longer'`,
    );
    const [id] = await server
      .sql`select attnotnull from pg_attribute where attrelid = 'l.t'::regclass and attnum = 1`;
    assert(id!.attnotnull, "The NOT NULL of the domain is lost");
    assertMatch(await replace(), /another type.*name/);
    await server.sql.unsafe(
      `alter table grows.t alter total type numeric(9, 3); update grows.t set total = 1.234`,
    );
    await replace();
    const query = "select 1 as id, date '2026-01-31' as day";
    await copy(
      folder,
      { postgres: { url: server.url, query } },
      {
        postgres: {
          url: server.url,
          table: "l.t",
          create: true,
          key: ["id"],
          on_conflict: "update",
        },
      },
    );
    const [found] = await server
      .sql`select concat_ws(' ', name, total, pg_typeof(day)) as text from l.t`;
    assertEquals(found!.text, "longer 1.234 date");
  },

  async "the values of SQLite must prove a type, and the rows a constraint"(
    server,
    folder,
  ) {
    {
      using file = new DatabaseSync(`${folder.path}/loose.db`, {
        enableForeignKeyConstraints: false,
      });
      file.exec(
        `create table Parent (ID integer primary key autoincrement, price numeric(6, 2), name varchar(3), zip int,
          day date, note text);
        create table child (xmin int not null references parent (id), lost int references Parent);
        insert into Parent values (1, 0.999, 'long', 7, '2026-02-30', x'ff'), (5, 1, '', 1, null, '');
        delete from Parent where ID = 5; insert into child values (1, 9)`,
      );
    }
    const from = {
      sqlite: {
        path: "loose.db",
        snapshot: ["*"],
        definitions: true,
        types: { zip: "text" },
      },
    };
    const report = await copy(folder, from, into(server, "k"));
    assertMatch(report, /refused these.*foreign key of child .lost/);
    assertMatch(
      report,
      /another type.*Parent.price.*Parent.name.*Parent.day.*Parent.note/,
    );
    const [found] = await server
      .sql`select concat_ws(' ', price, name, pg_typeof(zip), day,
        nextval('k."Parent_ID_seq"'), (select count(*) from k.child),
        (select string_agg(conname, ',') from pg_constraint where conrelid = 'k.child'::regclass and contype = 'f')
      ) as text from k."Parent"`;
    assertEquals(
      found!.text,
      "0.999 long text 2026-02-30 6 1 child_xmin__fkey",
    );
    const sqlite = {
      path: "again.db",
      table: eachTable,
      create: true,
      require_empty: true,
    };
    assertMatch(
      await copy(folder, from, { sqlite }),
      /child .lost.*Parent.note/,
    );
    using file = new DatabaseSync(`${folder.path}/again.db`);
    assertEquals(
      file.prepare("insert into Parent default values returning ID").get()?.ID,
      6,
    );
  },

  async "each table gets a file"(_, folder, from) {
    for (const ending of ["csv", "parquet"]) {
      const path = `${ending}/${eachTable}.${ending}`;
      await copy(folder, from(), { file: { path, require_empty: true } });
      assertEquals(
        folder.names(ending).map(decodeURIComponent),
        names.map((name) => `${name}.${ending}`),
      );
    }
    assertEquals(folder.lines("csv/unused.csv"), ["id,tags,Day"]);
    assertEquals(folder.lines("csv/events.csv"), ["id", "1", "11"]);
  },

  async "writes during the read are in no table, and a cut connection is not resumed"(
    server,
  ) {
    await server.sql.unsafe(
      `create schema bank; grant usage on schema bank to reader;
      create table bank.a as select n, repeat('x', 10000) from generate_series(1, 2000) n;
      create table bank.b as select 2000 as total`,
    );
    await using proxy = new TcpProxy(server.port);
    const url = `postgres://reader:owl@127.0.0.1:${proxy.port}/postgres`;
    await using runs = new Runs(
      { connector: "postgres", options: { url } },
      { snapshot: ["bank.*"] },
    );
    const found = await runs.run(
      Infinity,
      () =>
        server.sql.unsafe(
          "insert into bank.a values (0); update bank.b set total = total + 1",
        ),
    );
    assertEquals([found.length, found.at(-1)], [2_001, '{"total":2000}']);
    await runs.restart();
    await rejection(
      runs.run(Infinity, () => proxy.cut()),
      Code.FailedPrecondition,
    );
    const { message } = await rejection(runs.run(), Code.FailedPrecondition);
    assertMatch(message, /snapshot has ended before all tables/);
    assertEquals(runs.records, []);
  },

  async "a user with one connection gets the rows, and a warning"(
    server,
    folder,
    from,
  ) {
    await server
      .sql`create user one password 'owl' connection limit 1 in role reader`;
    const url = server.directUrl.replace("postgres:elephant", "one:owl");
    const source = from({ url, snapshot: ["shop.stores"], definitions: true });
    assertMatch(
      await copy(folder, source, into(server, "h")),
      /allows no second connection/,
    );
    assertEquals(
      await server.count("h.stores"),
      await server.count("shop.stores"),
    );
  },

  async "a table costs few round trips"(server, folder, from) {
    await server.sql.unsafe(
      `create schema many; grant usage on schema many to reader; ${
        range(1, 20).map((n) => `create table many.t${n} as select ${n} as n`)
          .join(";")
      }`,
    );
    for (
      const [option, each] of [["require_empty", 9], ["replace", 18]] as const
    ) {
      const to = into(server, "g", { [option]: true });
      const trips = await server.link.tripsOf(() =>
        copy(folder, from({ snapshot: ["many.*"] }), to)
      );
      assert((await tablesIn(server, "g")).length === 20);
      // A timer makes these, so a slow run has more. A look needs a connection of its own.
      const beats = trips.filter((it) => it === "Q select");
      const looks = trips.filter((it) =>
        /pg_try_advisory_xact_lock|pg_blocking_pids/.test(it)
      );
      assertTrips(trips, 54 + each * 20 + beats.length + 5 * looks.length);
    }
  },
};

testOrSkip(
  postgresMissing ?? pgbouncerMissing,
  "a snapshot of PostgreSQL",
  async (t) => {
    await using server = await PostgresServer.start({
      roundTripMs: 0,
      pgbouncer: { poolSize: 4 },
    });
    using folder = new OnceFolder();
    await server.sql.begin((sql) =>
      sql.unsafe(
        `create user reader password 'owl'; alter default privileges grant select on tables to reader;
      ${shop("shop")} grant usage on schema shop to reader; ${rows}`,
      )
    );
    const url = server.url.replace("postgres:elephant", "reader:owl");
    const from = (options = {}) => ({
      postgres: { url, snapshot: ["shop.*"], ...options },
    });
    for (const [name, situation] of Object.entries(situations)) {
      await t.step(name, () => situation(server, folder, from));
    }
    await readLargeTables(t, server);
  },
);
