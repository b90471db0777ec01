/** The tables and the checks that the scenarios of a PostgreSQL target share. */
import { assertEquals } from "@std/assert";
import type postgres from "postgres";
import { until } from "../../../fixtures/time/until.ts";
import type { Trial } from "../trial.ts";

export type Scenarios = Record<string, (trial: Trial) => Promise<void>>;

export const shop = `
  create table customers (id int primary key, role text default 'user', email text constraint one_email unique);
  create table orders (id int primary key, customer int references customers on delete cascade)`;
export const shopRows = `
  insert into customers values (1, 'admin', 'a'), (2, 'user', 'b');
  insert into orders select n, 1 + n % 2 from generate_series(1, 20) n`;

/** The first column of each row. */
export async function texts(
  sql: postgres.Sql,
  query: string,
): Promise<string[]> {
  return (await sql.unsafe(query).values()).map(([value]) => `${value}`);
}

/** Waits for this result. The query may fail until a migration has arrived. */
export async function becomes(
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

export async function started(
  trial: Trial,
  tables: string,
  rows: string,
): Promise<void> {
  await trial.source.unsafe(`${tables}; ${rows}`);
  await trial.target.unsafe(tables);
}
