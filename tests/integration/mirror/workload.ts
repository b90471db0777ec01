/** The tables of the random test, and its writes and migrations. A seed decides which statements are sent. */
import type postgres from "postgres";
import type { Random } from "../../../lib/base/random.ts";
import { until } from "../../fixtures/time/until.ts";

/** A target with constraints can create these before the mirror starts. */
export const constrainedTables = `
  create type mood as enum ('sad', 'glad');
  create table teams (id int primary key, name varchar(20));
  create table people (
    id text collate "und-x-icu" primary key, email int unique, team int references teams on delete cascade,
    mood mood, visits smallint, big text
  )`;

const tablesSql = (rows: number) => `
  ${constrainedTables};
  create table "Order ""Lines""" (
    line int, "order" uuid, price numeric(8,2), doc jsonb, big bytea, primary key ("order", line)
  );
  create table events (id bigint primary key, at timestamptz, tags text[]) partition by hash (id);
  create table events_0 partition of events for values with (modulus 2, remainder 0);
  create table events_1 partition of events for values with (modulus 2, remainder 1);
  alter table people alter big set storage external;
  alter table "Order ""Lines""" alter big set storage external;
  create function person(n int) returns text return (array['a', 'B', 'é', '_', 'Z"\\'])[n % 5 + 1] || n;
  create function big(n int) returns text
    return repeat(md5(n::text) || E'\\t\\n', case when n % 3 = 0 then 80 else 1 end);
  insert into teams select n, 'team ' || n from generate_series(0, 49) n;
  insert into people select person(2 * n), 100 + n, n % 50, 'sad', 0, big(n) from generate_series(0, ${rows}) n;
  insert into "Order ""Lines""" select n % 3, md5((n / 3)::text)::uuid, n / 7.0, 'null', big(n)::bytea
    from generate_series(0, ${rows}) n;
  insert into events select 2 * n, now(), array[n::text, null] from generate_series(0, ${rows}) n`;

/** Conflicts between writers, and the errors of a killed server. */
const temporary = /^(40001|40P01|55P03|57P0.|E[A-Z]+|CONNECT.*)$/;
const expected = new RegExp(`${temporary.source}|^2350[35]$`);

export class Workload {
  commits = 0;
  readonly #sql: postgres.Sql;
  readonly #random: Random;
  readonly #rows: number;
  #names = 0;

  constructor(sql: postgres.Sql, random: Random, rows: number) {
    this.#sql = sql;
    this.#random = random;
    this.#rows = rows;
  }

  async create(): Promise<void> {
    await this.#sql.unsafe(tablesSql(this.#rows));
  }

  /** One transaction. Half of them touch a few keys, so that a batch has several changes of a row. */
  transaction(): string {
    const keys = this.#below(2) ? 12 : 2 * this.#rows;
    const count = 1 + this.#below(4);
    return Array.from({ length: count }, () => this.#write(keys)).join(";");
  }

  migration(): string {
    const name = `n${this.#names++}`;
    const table = this.#pick([
      "people",
      '"Order ""Lines"""',
      "events",
      "teams",
    ]);
    const size = this.#names;
    const lastAdded = (statement: string) => `do $$ declare name text; begin
        select max(attname) into name from pg_attribute where attrelid = '${table}'::regclass and attname ~ '^n\\d';
        if name is not null then execute format('alter table ${table} ${statement}', name); end if;
      end $$`;
    return this.#pick([
      `alter table ${table} add ${name} float8 default random()`,
      `alter table ${table} add ${name} text not null default '${name}'`,
      `alter table ${table} add ${name} date`,
      lastAdded("drop %I"),
      lastAdded(`rename %I to ${name}`),
      `alter table people alter visits type bigint`,
      `alter table teams alter name type varchar(${20 + size})`,
      widerPrice(8 + 2 * size, 2 + size),
      `alter type mood add value '${name}' before 'glad'`,
      `create table ${name} (id int primary key, mood mood); insert into ${name} select generate_series(1, 300), 'glad'`,
      `truncate events; insert into events select 2 * n from generate_series(0, ${this.#rows}) n`,
      `create temporary table kept on commit drop as table people; truncate people;
        insert into people select * from kept where email % 7 > 0`,
    ]);
  }

  /** Runs the statements as one transaction. False if it has failed with one of the `errors`. */
  async run(statements: string, errors = expected): Promise<boolean> {
    try {
      await this.#sql.unsafe(statements).simple();
      this.commits++;
      return true;
    } catch (error) {
      if (!errors.test((error as { code: string }).code)) throw error;
      return false;
    }
  }

  /** Repeats the transaction until it commits. */
  insist(statements: string): Promise<void> {
    return until(() => this.run(statements, temporary));
  }

  #write(keys: number): string {
    const [a, b] = [this.#below(keys), this.#below(keys)];
    const any = this.#below(1e9),
      email = this.#below(5),
      team = this.#below(50);
    const person = `where id = person(${a})`;
    const lines = '"Order ""Lines"""';
    const order = (n: number) => `md5('${n >> 2}')::uuid`;
    const line = `where "order" = ${order(a)} and line = ${a % 3}`;
    return this.#pick([
      `insert into people (id, email, team, visits, big) values (person(${a}), ${-any}, ${team}, 0, big(${any})) on conflict do nothing`,
      `delete from people ${person}`,
      `update people set id = person(${b}) ${person}`,
      `update people set visits = visits + 1 ${person}`,
      `update people set big = big(${any}) ${person}`,
      `update people set mood = (enum_range(null::mood))[cardinality(enum_range(null::mood)) - ${
        any % 2
      }] ${person}`,
      `update people set email = ${-any} where email = ${email}; update people set email = ${email} ${person}`,
      `insert into teams (id) values (${
        50 + a
      }) on conflict do nothing; update people set team = ${50 + a} ${person}`,
      `delete from teams where id = ${50 + a}`,
      `insert into ${lines} (line, "order", big) values (${a % 3}, ${
        order(a)
      }, big(${any})::bytea) on conflict do nothing`,
      `update ${lines} set price = ${any % 1e4} / 3.0, doc = ${
        this.#pick(["null", "'null'", `'{"a": "\\n${any}"}'`])
      } ${line}`,
      `update ${lines} set "order" = ${order(b)} ${line}`,
      `delete from ${lines} ${line}`,
      `insert into events (id, at) select n, now() from generate_series(${a}, ${
        a + 20
      }) n on conflict do nothing`,
      `update events set id = ${b}, tags = array['"${any}'] where id = ${a}`,
      `delete from events where id between ${a} and ${a + 9}`,
    ]);
  }

  #below(end: number): number {
    return Math.floor(this.#random() * end);
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#below(choices.length)]!;
  }
}

/** Migrations run in any order. After a narrower type, a target would keep its wider one, and show more zeros. */
function widerPrice(precision: number, scale: number): string {
  return `do $$ begin
    lock "Order ""Lines""";
    if ${scale} > (select numeric_scale from information_schema.columns
      where table_name = 'Order "Lines"' and column_name = 'price')
    then alter table "Order ""Lines""" alter price type numeric(${precision}, ${scale}); end if;
  end $$`;
}
