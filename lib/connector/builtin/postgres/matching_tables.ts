/** Finds the tables that the patterns in `tables` stand for. */
import type { Sql } from "./database.ts";
import type { SourceOptions } from "./definition.ts";
import { hasWildcard, matcherOf } from "./table_patterns.ts";

/** The ids of the tables. Those of the server, of extensions and of a mirror's own schema never match. */
export async function matchingTables(
  sql: Sql,
  { tables = [], exclude }: SourceOptions,
): Promise<number[]> {
  const patterns = tables.filter(hasWildcard);
  if (patterns.length === 0) return [];
  const all = await sql<{ id: number; schema: string; name: string }[]>`
    select c.oid::bigint::float8 as id, nspname as schema, relname as name
    from pg_class c join pg_namespace n on n.oid = relnamespace
    where relkind in ('r', 'p') and not relispartition and relpersistence <> 't'
      and nspname not in ('pg_catalog', 'information_schema', 'conveyor')
      and not exists(
        select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e'
      )`;
  const matches = matcherOf(patterns), isExcluded = matcherOf(exclude);
  return all.filter(({ schema, name }) =>
    matches(schema, name) && !isExcluded(schema, name)
  ).map(({ id }) => id);
}
