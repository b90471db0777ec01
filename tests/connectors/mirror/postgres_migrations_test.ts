/** What a PostgreSQL target keeps through migrations: its own data and objects, and the rows of other tables. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import type postgres from "postgres";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import { Trial } from "./trial.ts";

const shop = `
  create table customers (id int primary key, role text default 'user', email text constraint one_email unique);
  create table orders (id int primary key, customer int references customers on delete cascade)`;
const shopRows = `
  insert into customers values (1, 'admin', 'a'), (2, 'user', 'b');
  insert into orders select n, 1 + n % 2 from generate_series(1, 20) n`;

/** The first column of each row. */
async function texts(sql: postgres.Sql, query: string): Promise<string[]> {
  return (await sql.unsafe(query).values()).map(([value]) => `${value}`);
}

/** Waits for this result. The query may fail until a migration has arrived. */
async function becomes(
  sql: postgres.Sql,
  query: string,
  wanted: string[],
): Promise<void> {
  let found: string[] = [];
  await until(async () => {
    found = await texts(sql, query).catch((error) => [error.message]);
    return `${found}` === `${wanted}`;
  }).catch(() => {});
  assertEquals(found, wanted);
}

async function started(
  trial: Trial,
  tables: string,
  rows: string,
): Promise<void> {
  await trial.source.unsafe(`${tables}; ${rows}`);
  await trial.target.unsafe(tables);
}

const scenarios: Record<string, (trial: Trial) => Promise<void>> = {
  async "a new type keeps views, grants, policies and own columns"(trial) {
    const { source, target } = trial;
    await started(trial, shop, shopRows);
    await target.unsafe(`create role analyst;
      alter table customers add own int default 7;
      create view roles with (security_barrier) as select id, role from customers;
      create materialized view role_counts as select role, count(*) from roles group by 1;
      create unique index one_count on role_counts (role);
      create view lengths as select length(role) from customers;
      create index by_role on customers (role text_pattern_ops);
      create policy known on customers using (role is not null);
      create policy short on customers as restrictive using (length(role) < 5);
      grant select on customers, roles to analyst`);
    await trial.apply();
    await trial.equal();
    await target`update customers set own = id`;
    await source.unsafe(`create type role as enum ('user', 'admin');
      alter table customers alter role drop default, alter role type role using role::role;
      insert into customers values (3, 'user', 'c')`);
    await becomes(target, "select t::text from customers t order by id", [
      "(1,admin,a,1)",
      "(2,user,b,2)",
      "(3,user,c,7)",
    ]);
    await trial.equal();
    assertEquals(
      await texts(
        target,
        `select t::text from role_counts t where role > 'user'
        union all select indexname::text from pg_indexes where tablename = 'role_counts'
        union all select reloptions::text from pg_class where relname = 'roles'
          and has_table_privilege('analyst', oid, 'select')
        union all (select policyname || ' ' || qual from pg_policies order by 1)
        union all (select kind || ' ' || name from conveyor.set_aside order by 1)`,
      ),
      [
        "(admin,1)",
        "one_count",
        "{security_barrier=true}",
        "known (role IS NOT NULL)",
        "short false",
        "default role",
        "index by_role",
        "policy short",
        "view public.lengths",
      ],
    );
  },

  async "a new key keeps foreign keys, and sets own values aside"(trial) {
    const { source, target } = trial;
    await started(trial, shop, shopRows);
    await target`alter table customers add own int`;
    await trial.apply();
    await trial.equal();
    await target`update customers set own = 5 where id = 2`;
    await source.unsafe(
      `alter table orders drop constraint orders_customer_fkey;
      alter table customers alter id type uuid using md5(id::text)::uuid;
      alter table orders alter customer type uuid using md5(customer::text)::uuid,
        add foreign key (customer) references customers on delete cascade`,
    );
    await trial.equal();
    const [saved, ...more] = await texts(
      target,
      "select name from conveyor.set_aside",
    );
    assertEquals(more, []);
    assertEquals(await texts(target, `select t::text from ${saved} t`), [
      "(2,user,b,5)",
    ]);
    assertEquals(
      await texts(
        target,
        "select conname from pg_constraint where contype = 'f'",
      ),
      ["orders_customer_fkey"],
    );
    // An exclusion reaches the rows that were set aside too.
    await source`alter table customers rename email to mail`;
    await trial.equal();
    await trial.apply({ source: { exclude_columns: ["customers.mail"] } });
    await becomes(target, "select count(mail) from customers", ["0"]);
    await becomes(target, `select t::text from ${saved} t`, ["(2,user,5)"]);
  },

  async "rules go only if they are the source's"(trial) {
    const { source, target } = trial;
    const checks =
      `alter table orders add constraint late check (id > 5) not valid,
      add constraint small check (id < 99) not valid`;
    await started(trial, shop, `${shopRows}; ${checks}`);
    await target.unsafe(
      `${checks}; alter table customers add constraint own check (id < 9)`,
    );
    const said = await trial.apply();
    assertStringIncludes(said, 'break the constraint "late"');
    assert(!said.includes('"small"'), said);
    await trial.equal();
    await source.unsafe(`alter table orders drop constraint small;
      alter table customers rename constraint one_email to unique_email`);
    await becomes(
      target,
      `select conname from pg_constraint
      where connamespace = 'public'::regnamespace and contype in ('c', 'u') order by 1`,
      ["late", "own", "unique_email"],
    );
  },

  async "a row that an own rule refuses makes only its table wait"(trial) {
    const { source, target } = trial;
    await started(trial, shop, shopRows);
    await target`alter table customers add constraint own check (id < 9), add constraint short check (length(role) < 6)`;
    await trial.apply();
    await trial.equal();
    await source`insert into customers values (9)`;
    await source`update orders set id = id + 100`;
    await trial.shown('check constraint "own"');
    await becomes(target, "select min(id) from orders", ["101"]);
    // Each attempt is a transaction of the ledger, and none of them costs a copy.
    const since = "select since from conveyor.mirror_tables order by id";
    const copies = await texts(target, since);
    const [writes] = await texts(target, "select writes from conveyor.mirrors");
    await becomes(
      target,
      `select writes > ${writes} + 1 from conveyor.mirrors`,
      ["true"],
    );
    assertEquals(await texts(target, since), copies);
    await target`alter table customers drop constraint own`;
    await trial.equal();
    // The same at the end of a rebuild, with the other way out.
    await source`alter table customers alter email type int using length(email) + id, alter role type text using role || 'istrator'`;
    const advice = await trial.shown('run "conveyor ');
    await source`update orders set id = id + 100`;
    await becomes(target, "select min(id) from orders", ["201"]);
    await source`update customers set role = 'user'`;
    await trial.ctl(...advice.split('"')[0]!.split(" "));
    await trial.equal();
  },

  async "a table that d4ace07 copied loses a rule only if it refuses a row"(
    trial,
  ) {
    const { source, target } = trial;
    await started(
      trial,
      `${shop}; create index by_customer on orders (customer)`,
      shopRows,
    );
    await trial.apply();
    await trial.equal();
    // The ledger of that version has no states.
    await trial.ctl("disable", trial.id);
    await target`delete from conveyor.table_states`;
    await trial.ctl("enable", trial.id);
    await becomes(target, "select count(*) from conveyor.table_states", ["2"]);
    await source.unsafe(`drop index by_customer; alter table orders add n int;
      alter table customers drop role, drop constraint one_email; insert into customers values (3, 'a')`);
    await trial.equal();
    assertEquals(
      await texts(
        target,
        "select role from customers where id = 3 union all select to_regclass('by_customer')::text",
      ),
      ["user", "by_customer"],
    );
  },

  async "options keep dropped rules, and stop at a misfit"(trial) {
    const { source, target } = trial;
    await started(
      trial,
      `${shop}; create index by_customer on orders (customer)`,
      shopRows,
    );
    const sink = { dropped_rules: "keep", on_misfit: "stop" };
    await trial.apply({ sink });
    await trial.equal();
    await source.unsafe(
      `drop index by_customer; alter table customers drop role, drop constraint one_email;
      insert into customers values (3, 'c')`,
    );
    await becomes(
      target,
      "select role from customers where id = 3 union all select to_regclass('by_customer')::text",
      ["user", "by_customer"],
    );
    await source`update customers set email = 'a' where id = 3`;
    await trial.stopped("copy", "one_email");
    await target`alter table customers drop constraint one_email`;
    await source`alter table customers alter email type int using length(email)`;
    await trial.stopped("copy", "Set on_misfit: continue");
    await target`alter table customers alter email type int using 0`;
    await trial.equal();
    await source`alter table customers alter email type uuid using md5(email::text)::uuid`;
    await trial.stopped("copy", "Set on_misfit: continue");
    await trial.apply({ sink: { ...sink, on_misfit: "continue" } });
    await trial.equal();
  },

  async "only the target's own triggers fire on a replica"(trial) {
    const { source, target } = trial;
    const trigger = (name: string, table: string, mode: string) => `
      create trigger ${name} before insert or update or delete on ${table} for each row execute function note();
      alter table ${table} enable ${mode} trigger ${name};`;
    await started(
      trial,
      `create table items (id int primary key, n text) partition by range (id);
      create table items_1 partition of items for values from (0) to (9000);
      create schema own; create table own.fired (name text);
      create function note() returns trigger language plpgsql as
        $$ begin insert into own.fired values (tg_name); return coalesce(new, old); end $$;
      ${trigger("stamp", "items", "always")} ${
        trigger("echo", "items", "replica")
      }`,
      "insert into items select n, n from generate_series(1, 2000) n",
    );
    await target.unsafe(trigger("mine", "items", "always"));
    await trial.apply({ source: { exclude: ["items_1"] } });
    await becomes(target, "select count(*) from items", ["2000"]);
    await source.unsafe(
      `delete from items where id > 9; alter table items alter n type int using n::int + 1`,
    );
    await becomes(target, "select sum(n) from items", ["54"]);
    assertEquals(await texts(target, "select distinct name from own.fired"), [
      "mine",
    ]);
    assertEquals(
      await texts(
        target,
        "select distinct tgname || tgenabled::text from pg_trigger order by 1",
      ),
      ["echoR", "mineA", "stampA"],
    );
  },

  async "an archive loses no row of a partition without a simple condition"(
    trial,
  ) {
    const { source, target } = trial;
    await source.unsafe(
      `create table words (word text primary key, n text) partition by range (word);
      create table words_a partition of words for values from ('a') to ('m');
      create table words_m partition of words for values from ('m') to ('x');
      create table words_rest partition of words default;
      insert into words values ('ant', '1'), ('mole', '2'), ('yak', '3')`,
    );
    await trial.apply({ source: { old_partitions: "keep" } });
    await trial.equal();
    await source`drop table words_a`;
    assertStringIncludes(
      await trial.ctl("verify", trial.id, "--repair"),
      "may be of old partitions: public.words_a",
    );
    await source`drop table words_rest`;
    await source`alter table words alter n type int using n::int + 1`;
    await trial.equal();
    const saved = await texts(
      target,
      "select name from conveyor.set_aside order by id",
    );
    assertEquals(
      await texts(
        target,
        saved.map((name) => `select t::text from ${name} t`).join(
          " union all ",
        ),
      ),
      ["(ant,1)", "(yak,3)"],
    );
  },

  async "partitions come and go as at the source"(trial) {
    const { source, target } = trial;
    await started(
      trial,
      `create table events (id int, month int, primary key (id, month)) partition by list (month);
      create table events_1 partition of events for values in (1);
      create table events_2 partition of events for values in (2);
      create table notes (id int primary key, event int, month int, foreign key (event, month) references events on delete cascade)`,
      "insert into events values (1, 1), (2, 2); insert into notes values (1, 2, 2)",
    );
    await trial.apply();
    await trial.equal();
    await source.unsafe(`alter table events detach partition events_1;
      create table events_3 partition of events for values in (3); insert into events values (3, 3)`);
    await becomes(
      target,
      "select tableoid::regclass from events order by id",
      ["events_2", "events_3"],
    );
    await trial.equal();
  },

  async "a table that needs a person waits, and the others go on"(trial) {
    const { source, target, urls: [, url] } = trial;
    await started(trial, shop, shopRows);
    await target.unsafe(`create role writer login password 'secret';
      grant set on parameter session_replication_role to writer;
      grant all on customers, orders to writer`);
    const sink = { url: url.replace("postgres:elephant", "writer:secret") };
    await target.unsafe(
      /create schema .*/.exec(await trial.refusal({ sink }))![0],
    );
    await trial.apply({ sink });
    await trial.equal();
    await source.unsafe(`alter table customers drop constraint one_email;
      update customers set email = 'same'`);
    await target.unsafe(
      await trial.advice("alter table public.customers drop constraint"),
    );
    await trial.equal();
    await source`alter table customers rename id to customer_id`;
    const rename = await trial.advice(
      'alter table public.customers rename "id"',
    );
    await source`update orders set id = id + 100`;
    await becomes(target, "select min(id) from orders", ["101"]);
    await target.unsafe(rename);
    await trial.equal();
    await source.unsafe(`create extension hstore;
      alter table customers alter email type hstore using hstore('mail', email)`);
    await target`create view emails as select email from customers`;
    await target.unsafe(await trial.advice("create extension"));
    await target.unsafe(
      await trial.advice('alter table "public"."customers" owner to'),
    );
    await trial.shown('view emails (SQLSTATE 42501). Make "writer" its owner');
    await target`alter view emails owner to writer`;
    await trial.equal();
    const trigger = `create trigger same before update on orders for each row
      execute function suppress_redundant_updates_trigger(); alter table orders enable always trigger same`;
    await target.unsafe(trigger);
    await source.unsafe(`${trigger}; delete from orders where id > 110`);
    await target.unsafe(
      await trial.advice('alter table "public"."orders" owner to'),
    );
    await trial.equal();
  },

  async "a function that writes an old name stops the mirror"(trial) {
    const { source, target } = trial;
    const masking = (name: string) => ({
      code:
        `(r) => { if (r.json.table === "public.customers") r.json.after.${name} = r.json.after.id; return r; }`,
    });
    await source.unsafe(`${shop}; ${shopRows}`);
    await trial.apply(masking("email"));
    await becomes(target, "select email from customers order by 1", ["1", "2"]);
    await source.unsafe(`alter table customers rename email to mail;
      insert into customers values (3, 'user', 'secret')`);
    await trial.stopped("copy", 'renamed that column to "mail"');
    await trial.apply(masking("mail"));
    await becomes(target, "select mail from customers order by 1", [
      "1",
      "2",
      "3",
    ]);
  },
};

testOrSkip(postgresMissing, "at a PostgreSQL target", async (t) => {
  await using server = await PostgresServer.start();
  await server.restart(
    "max_replication_slots=16",
    "max_wal_senders=16",
    "max_connections=200",
  );
  await using router = await HostedRouter.start();
  // Each migration waits for the source's next look at its catalog, so the scenarios run at once.
  const runs = Object.values(scenarios).map(async (scenario, at) => {
    await using trial = await Trial.start(server, router, `shop${at}`);
    await scenario(trial);
  });
  const results = await Promise.allSettled(runs);
  for (const [at, name] of Object.keys(scenarios).entries()) {
    const result = results[at]!;
    await t.step(name, () => {
      if (result.status === "rejected") throw result.reason;
    });
  }
});
