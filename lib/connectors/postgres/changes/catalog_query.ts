/** Keeps a query of the catalog at one round trip, and its time in proportion to the tables that it is about. */
import type { Parameter, PendingQuery, Row } from "postgres";
import { type Sql, textParameter } from "../database.ts";

export function jsonParameter(sql: Sql, value: unknown): Parameter {
  return textParameter(sql, JSON.stringify(value));
}

/**
 * After a restore or a migration, the statistics of the catalog are old. The server would then scan all of it for
 * each table. It would also compile a query that it takes for large, for seconds.
 */
export async function byIndex<Rows extends readonly (object | Row)[]>(
  sql: Sql,
  query: PendingQuery<Rows>,
): Promise<Rows> {
  const [, rows] = await sql.batch([
    sql`select set_config(name, 'off', true)
      from unnest('{jit, enable_seqscan, enable_hashjoin, enable_mergejoin}'::text[]) name`,
    query,
  ]);
  return rows;
}
