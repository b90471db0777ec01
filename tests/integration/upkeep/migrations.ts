/** A source in PostgreSQL, and its migrations. Each brings rows that the former definition would refuse or change. */
import type { Random } from "../../../lib/base/random.ts";

export const tables = ["banks", "loans"];

export const schema = `create type mood as enum ('sad', 'ok');
  create table banks (id serial primary key, name varchar(8) not null constraint one_name unique, fax text not null default 'none');
  create table loans (id int primary key, bank int constraint lender references banks on update cascade,
    rate numeric(10, 2) not null, code varchar(3) default 'a', days int default 7, zip int not null, mood mood, memo text not null,
    link varchar(9));
  create index by_rate on loans (rate); create index by_link on loans (link);
  insert into banks (name) values ('b1'), ('b2');
  insert into loans values (1, 1, 1.25, 'x', 1, 10115, 'ok', 'm'), (2, 2, 2.5, null, null, 20095, null, 'n')`;

/** The migrations of one list come in their order. */
const histories: readonly (readonly string[])[] = [
  ["alter table banks drop fax", "alter table banks add fax int default 5"],
  [
    "alter table loans alter rate type numeric(10, 4); update loans set rate = rate + 0.0049",
    "alter table loans alter rate type numeric(12, 1); update loans set rate = rate + 1e10",
    "drop index by_rate; create index by_rate on loans (rate, id)",
  ],
  [
    "alter table loans alter code type varchar(9); update loans set code = 'longer'",
    "alter table loans alter code set default 'b', alter code set not null",
    "alter table loans rename code to label",
  ],
  [
    "alter table loans alter days type bigint; update loans set days = 5e9",
    "alter table loans alter days drop default",
  ],
  [
    "alter table loans alter zip type varchar(9); update loans set zip = '0' || zip",
    "alter table loans alter zip type int using zip::int",
  ],
  [
    "alter type mood add value 'glad' before 'ok'",
    "update loans set mood = 'glad'",
  ],
  ["alter table loans alter memo drop not null; update loans set memo = null"],
  [
    "alter table loans add fee numeric(6, 2) not null default 0.5; create index by_fee on loans (fee)",
    "alter table loans drop fee",
  ],
  [
    `drop index by_link; alter table loans alter link type text;
    update loans set link = (select string_agg(md5(n::text), '') from generate_series(1, 120) n)`,
  ],
  ["alter table banks drop constraint one_name; update banks set name = 'same'"],
  [
    "alter table banks alter id type bigint; alter table loans alter bank type bigint",
    "alter table loans drop constraint lender; update loans set bank = -1",
  ],
  ["alter table loans drop constraint loans_pkey, add primary key (id, zip)"],
];

/** All migrations, in a drawn order. */
export function drawMigrations(random: Random, keepsKeys: boolean): string[] {
  const left = histories.slice(0, keepsKeys ? -1 : undefined).map((
    each,
  ) => [...each]);
  const drawn: string[] = [];
  while (left.some((each) => each.length > 0)) {
    drawn.push(...left[Math.floor(random() * left.length)]!.splice(0, 1));
  }
  return drawn;
}

/** Gives each row a new id, so that an append has only new rows. */
export const newRows =
  `update banks set id = id + 2, name = case name when 'same' then name else 'b' || id + 2 end;
  update loans set id = id + 2`;
