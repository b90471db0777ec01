/** Migrations of columns and constraints. Each has columns of its own, so they can share a table in any order. */
import type { Kinds } from "./scene.ts";

/** A column whose type changes, and a value that only the new type takes. */
function retyped(
  [name, from, value]: readonly [string, string, string],
  to: string,
  newValue: string,
): Kinds[string] {
  return {
    column: [name, from, value],
    steps: [
      `alter table $t alter ${name} type ${to}`,
      `update $t set ${name} = ${newValue} $some`,
    ],
  };
}

export const columnKinds: Kinds = {
  "add column": {
    steps: [
      "alter table $t add note text",
      "update $t set note = 'a' $some",
    ],
  },
  "add column with a constant": {
    steps: [
      `alter table $t add active boolean not null default true, add prefs jsonb default '{"a": "it''s"}'`,
      "update $t set active = false $some",
    ],
  },
  // Django keeps no default in the database.
  "add column and drop its default": {
    steps: [
      "alter table $t add points integer default 7 not null; alter table $t alter points drop default",
      "update $t set points = 8 $some",
    ],
  },
  "add column with the time": {
    steps: [
      "alter table $t add created_at timestamp(3) not null default current_timestamp",
    ],
  },
  "add column with random values": {
    steps: ["alter table $t add token uuid default gen_random_uuid()"],
  },
  "add column and fill it": {
    steps: [
      "alter table $t add slug varchar(50)",
      "lock $t; update $t set slug = lower(name); alter table $t alter slug set not null",
    ],
  },
  "add column of a new enum": {
    steps: [
      "create type $n_plan as enum ('free', 'paid'); alter table $t add plan $n_plan not null default 'free'",
      "update $t set plan = 'paid' $some",
    ],
  },
  "add column for a short time": {
    steps: [
      "alter table $t add scratch int default 1",
      "update $t set scratch = 2 $some",
      "alter table $t drop scratch",
    ],
  },
  "drop required column": {
    column: ["legacy", "text not null", "'old'"],
    steps: ["alter table $t drop column legacy cascade"],
  },
  "drop unique column with a default": {
    column: ["serial_no", "int not null default 0 unique", "n"],
    steps: ["alter table $t drop serial_no"],
  },
  "drop column and add it again": {
    column: ["score", "int not null", "n"],
    steps: ["alter table $t drop score, add score int"],
  },
  "drop column and add it with another type": {
    column: ["state", "text not null", "'open'"],
    steps: [
      "alter table $t drop column state, add column state integer not null default 0",
    ],
  },
  "rename column": {
    column: ["login", "text not null", "'user' || n"],
    steps: [
      "alter table $t rename login to handle",
      "update $t set handle = 'new' $some",
    ],
  },
  "rename column twice": {
    column: ["addr", "text", "'street ' || n"],
    steps: [
      "alter table $t rename addr to address",
      "alter table $t rename address to street",
    ],
  },
  "rename column under a view": {
    column: ["town", "text", "'town ' || n"],
    setup: "create view $n_towns as select town from $t",
    steps: ["alter table $t rename town to city"],
  },
  "rename column and change its type": {
    column: ["qty", "smallint not null check (qty >= 0)", "n"],
    steps: [
      "alter table $t rename qty to quantity; alter table $t alter quantity type numeric(9,2)",
      "update $t set quantity = 0.25 $some",
    ],
  },
  "swap the names of columns": {
    column: ["first_name", "text", "'first' || n"],
    setup: "alter table $t add last_name text default 'last'",
    steps: [
      "alter table $t rename first_name to tmp; alter table $t rename last_name to first_name; alter table $t rename tmp to last_name",
    ],
  },
  // The way to change a type without a long lock.
  "replace column by a new one": {
    column: ["price", "integer not null", "n"],
    steps: [
      "alter table $t add price_new numeric(10,2)",
      "update $t set price_new = price / 100.0",
      "alter table $t drop price; alter table $t rename price_new to price",
    ],
  },
  "integer to bigint": retyped(["hits", "integer", "n"], "bigint", "1e15"),
  "bigint to integer": retyped(["rank", "bigint", "n"], "integer", "-1"),
  "longer varchar": retyped(
    ["title", "varchar(10)", "n"],
    "varchar(100)",
    "repeat('é', 100)",
  ),
  "shorter varchar": retyped(["code", "varchar(50)", "n"], "varchar(5)", "'x'"),
  "varchar to text": retyped(
    ["bio", "varchar(10)", "n"],
    "text",
    "repeat('x', 300)",
  ),
  "more digits": retyped(
    ["rate", "numeric(6,2)", "n / 7.0"],
    "numeric(12,6)",
    "0.004321",
  ),
  "float to numeric": retyped(
    ["weight", "float8", "n / 7.0"],
    "numeric(10,3)",
    "1.5",
  ),
  "integer to varchar": retyped(["zip", "integer", "n"], "varchar(9)", "'A 1'"),
  "varchar to integer": {
    column: ["age", "varchar(9) default '0'", "n"],
    // Django gives each indexed text a second index.
    setup: "create index $n_age_like on $t (age varchar_pattern_ops)",
    steps: [
      "drop index $n_age_like; alter table $t alter age drop default, alter age type integer using age::integer",
    ],
  },
  "boolean to integer": retyped(
    ["level", "boolean", "n % 2 = 0"],
    "integer using case when level then 10 else 0 end",
    "5",
  ),
  "seconds to timestamp": retyped(
    ["seen", "bigint not null", "1700000000 + n"],
    "timestamptz using to_timestamp(seen)",
    "now()",
  ),
  "date to timestamp": retyped(
    ["due", "date", "date '2024-01-01' + n"],
    "timestamp(6)",
    "now()",
  ),
  "timestamp gets a zone": retyped(
    ["sent", "timestamp", "date '2024-01-01' + n"],
    "timestamptz using sent at time zone 'Asia/Tokyo'",
    "now()",
  ),
  "json to jsonb": retyped(
    ["doc", "json", `('{"b": 1,  "a": ' || n || '}')::json`],
    "jsonb using doc::jsonb",
    "'[1]'",
  ),
  "text to jsonb": retyped(
    ["extra", "text", "'plain ' || n"],
    "jsonb using jsonb_build_object('text', extra)",
    "'{}'",
  ),
  "text to array": retyped(
    ["tags", "varchar(50)", "'a,b' || n"],
    "text[] using string_to_array(tags, ',')",
    "'{}'",
  ),
  "rewrite values": retyped(
    ["cents", "int", "n"],
    "int using cents * 100",
    "1",
  ),
  "change type under views": {
    column: ["total", "integer", "n"],
    setup: `create view $n_totals as select total from $t;
      create materialized view $n_sum as select sum(total) from $n_totals`,
    steps: [
      `drop view $n_totals cascade; alter table $t alter total type numeric(12,2);
        create view $n_totals as select total from $t`,
      "update $t set total = 0.5 $some",
    ],
  },
  "change type under a generated column": {
    column: ["net", "integer", "n"],
    setup:
      "alter table $t add gross bigint generated always as (net * 2) stored",
    steps: [
      "alter table $t drop gross; alter table $t alter net type bigint",
      "update $t set net = 1e12 $some",
    ],
  },
  "drop column under a generated column": {
    column: ["height", "integer not null", "n"],
    setup:
      "alter table $t add area int not null generated always as (height * 2) stored",
    steps: ["alter table $t drop height cascade"],
  },
  "generated column becomes plain": {
    setup:
      "alter table $t add width int generated always as (length(name)) stored",
    steps: [
      "alter table $t alter width drop expression",
      "update $t set width = -1 $some",
    ],
  },
  "varchar to enum": {
    column: ["role", "varchar(20) not null default 'user'", "'admin'"],
    steps: [
      `create type $n_role as enum ('user', 'admin'); alter table $t alter role drop default;
        alter table $t alter role type $n_role using role::$n_role`,
      "update $t set role = 'user' $some",
    ],
  },
  "integer to enum": {
    column: [
      "status",
      "integer not null default 0 check (status < 2)",
      "n % 2",
    ],
    steps: [
      `create type $n_status as enum ('draft', 'live');
        alter table $t alter status drop default, drop constraint $n_status_check;
        alter table $t alter status type $n_status using (enum_range(null::$n_status))[status + 1]`,
    ],
  },
  "enum to varchar": {
    types: "create type $n_size as enum ('s', 'm')",
    column: ["size", "$n_size default 's'", "'m'"],
    steps: [
      "alter table $t alter size drop default, alter size type varchar(9); drop type $n_size",
      "update $t set size = 'xxl' $some",
    ],
  },
  "add enum value": {
    types: "create type $n_color as enum ('red', 'blue')",
    column: ["color", "$n_color", "'red'"],
    steps: [
      "alter type $n_color add value 'green' before 'blue'",
      "update $t set color = 'green' $some",
    ],
  },
  "rename enum value": {
    types: "create type $n_stage as enum ('new', 'done')",
    column: ["stage", "$n_stage", "'new'"],
    steps: [
      "alter type $n_stage add value 'bussy'",
      "update $t set stage = 'bussy' $some",
      "alter type $n_stage rename value 'bussy' to 'busy'",
      "alter type $n_stage rename value 'new' to 'open'",
    ],
  },
  // Prisma replaces the type.
  "remove enum value": {
    types: "create type $n_tier as enum ('a', 'b', 'c')",
    column: ["tier", "$n_tier not null default 'c'", "'b'"],
    steps: [
      `lock $t; update $t set tier = 'a' where tier = 'b';
        create type $n_tier_new as enum ('c', 'a', 'd'); alter table $t alter tier drop default;
        alter table $t alter tier type $n_tier_new using tier::text::$n_tier_new;
        alter type $n_tier rename to $n_tier_old; alter type $n_tier_new rename to $n_tier;
        drop type $n_tier_old; alter table $t alter tier set default 'c'`,
      "update $t set tier = 'd' $some",
    ],
  },
  "rename enum": {
    types: "create type $n_sort as enum ('x', 'y')",
    column: ["sort", "$n_sort default 'x'", "'y'"],
    steps: ["alter type $n_sort rename to $n_order"],
  },
  "replace domain": {
    types: "create domain $n_amount as numeric(10,2)",
    column: ["amount", "$n_amount", "n / 4.0"],
    steps: [
      `alter domain $n_amount rename to $n_amount_old; create domain $n_amount as numeric(14,6);
        alter table $t alter amount type $n_amount; drop domain $n_amount_old`,
      "update $t set amount = 0.004321 $some",
    ],
  },
  "relax domain": {
    types:
      "create domain $n_percent as int default 0 not null constraint small check (value <= 100)",
    column: ["share", "$n_percent", "n"],
    steps: [
      "alter domain $n_percent drop constraint small; update $t set share = 200 $some",
      "alter domain $n_percent drop not null; update $t set share = null $some",
    ],
  },
  "drop not null": {
    column: ["phone", "text not null", "n"],
    steps: [
      "alter table $t alter phone drop not null; update $t set phone = null $some",
    ],
  },
  "drop not null for a short time": {
    column: ["locale", "text not null", "'en'"],
    steps: [
      "alter table $t alter locale drop not null; update $t set locale = null $some",
      "lock $t; update $t set locale = 'de' where locale is null; alter table $t alter locale set not null",
    ],
  },
  "drop check": {
    column: ["stock", "int constraint $n_stock check (stock >= 0)", "n"],
    steps: [
      "alter table $t drop constraint $n_stock; update $t set stock = -1 $some",
    ],
  },
  "replace check": {
    column: ["stars", "int constraint $n_stars check (stars <= 5)", "n % 5"],
    steps: [
      "alter table $t drop constraint $n_stars, add constraint $n_stars check (stars <= 10)",
      "update $t set stars = 10 $some",
    ],
  },
  // The check would refuse the updates of other kinds, so it has its own table.
  "check that old rows break": {
    setup: `create table $n_accounts (id int primary key, balance int);
      insert into $n_accounts select n, n - 5 from generate_series(1, 20) n;
      alter table $n_accounts add constraint $n_balance check (balance > 0) not valid`,
    steps: [
      `lock $n_accounts; update $n_accounts set balance = 1 where balance <= 0;
        alter table $n_accounts validate constraint $n_balance`,
    ],
  },
  "drop unique constraint": {
    column: ["email", "text constraint $n_email unique", "n || '@a.example'"],
    steps: [
      "alter table $t drop constraint $n_email; update $t set email = 'same' $some",
    ],
  },
  "unique index becomes partial": {
    column: ["nick", "text", "'nick' || n"],
    setup: "create unique index $n_nick on $t (lower(nick))",
    steps: [
      "create unique index $n_nick_new on $t (lower(nick)) where nick <> ''",
      "drop index $n_nick; alter index $n_nick_new rename to $n_nick",
      "update $t set nick = '' $some",
    ],
  },
  "drop exclusion": {
    column: ["slot", "int4range", "int4range(n, n + 1)"],
    setup:
      "alter table $t add constraint $n_slot exclude using gist (slot with &&)",
    steps: [
      "alter table $t drop constraint $n_slot; update $t set slot = '[0,9)' $some",
    ],
  },
  "add index and constraints": {
    column: ["ref", "int", "n"],
    steps: [
      "create index on $t (ref)",
      "alter table $t add check (ref > 0) not valid, alter ref set default 1",
    ],
  },
  "identity beside the key": {
    setup: "alter table $t add ticket int generated always as identity",
    steps: ["update $t set ticket = default $some"],
  },
};
