/**
 * The constraints, triggers and generated columns of tables. The server locks a table to print them. So they are read
 * only after a change, and a locked table keeps its earlier rules.
 */
import type { SourceConstraint } from "../../../core/records/table_change.ts";
import { byIndex, jsonParameter } from "../changes/catalog_query.ts";
import { lockTimeout, type Sql } from "../database.ts";
import type { CatalogTable } from "./catalog_tables.ts";

export interface TableRules {
  /** The `ruled` of the table when they were read. */
  readonly ruled: number;
  readonly constraints: readonly SourceConstraint[];
  /** Only the triggers that fire on a replica. */
  readonly triggers: readonly string[];
  /** The expressions, by the numbers of their columns. */
  readonly generated: { readonly [number: number]: string };
}

export async function tableRules(
  sql: Sql,
  tables: readonly CatalogTable[],
  before: ReadonlyMap<number, { readonly rules: TableRules | undefined }>,
): Promise<ReadonlyMap<number, TableRules | undefined>> {
  const all = new Map(tables.map(({ id }) => [id, before.get(id)?.rules]));
  const due = tables.filter(({ id, ruled }) => all.get(id)?.ruled !== ruled)
    .map(({ id, ruled, tree }) => ({
      id,
      ruled,
      family: [id, ...tree.slice(1).map(({ id }) => id)],
    }));
  if (due.length === 0) return all;
  const query = sql<(TableRules & { id: number })[]>`
    select t.id::bigint::float8 as id, ruled,
      (select coalesce(json_agg(r order by r.id), '[]') from (
        select oid::text as id, conname as name, pg_get_constraintdef(oid) as definition
        from pg_constraint where conrelid = any(family) and contype in ('p', 'u', 'c', 'f', 'x')
          and conparentid = 0 and (conrelid = t.id or conislocal)
        union all
        select c.oid::text, relname, substring(pg_get_indexdef(c.oid) from ' (USING .*)$')
        from pg_index join pg_class c on c.oid = indexrelid
        where indrelid = any(family) and not relispartition and not exists(
          select from pg_constraint where conrelid = indrelid and conindid = c.oid and contype <> 'f')
        union all
        select 'column ' || attnum, attname, 'GENERATED' from pg_attribute
        where attrelid = t.id and attgenerated = 's' and not attisdropped
          and current_setting('server_version_num')::int < 180000
        offset 0
      ) r where definition is not null) as constraints,
      to_json(array(
        select distinct tgname from pg_trigger
        where tgrelid = any(family) and tgenabled in ('A', 'R') and not tgisinternal order by 1
      )) as triggers,
      (select coalesce(json_object_agg(attnum, pg_get_expr(adbin, adrelid)), '{}')
        from pg_attribute join pg_attrdef on adrelid = attrelid and adnum = attnum
        where attrelid = t.id and attgenerated <> '') as generated
    from json_to_recordset(${
      jsonParameter(sql, due)
    }::json) t (id oid, ruled float8, family oid[])
    where not family && array(
      select relation from pg_locks where mode = 'AccessExclusiveLock' and relation is not null)`;
  const rows = await byIndex(sql, query).catch((error) => {
    if (error.code === lockTimeout || error.code === dropped) return [];
    throw error;
  });
  for (const { id, ...rules } of rows) all.set(id, rules);
  return all;
}

/** "cache lookup failed": an object was dropped during the query. */
const dropped = "XX000";
