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
    await source`insert into customers values (9)`;
    await trial.stopped("copy", '"own"');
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
