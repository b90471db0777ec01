/** Names the data and objects of the source's database that no mirror gets, for `verify`. */
import { inspectionNamesMax } from "../../shared/mirror/limits.ts";
import { type Sql, textParameter } from "../database.ts";
import type { CatalogTable } from "./catalog_tables.ts";

/** Returns a line for each kind of thing. `tables` are the mirrored ones. */
export async function notMirrored(
  sql: Sql,
  tables: readonly CatalogTable[],
): Promise<string[]> {
  const sent = tables.map(({ id, columns, filter }) => ({
    id,
    filter,
    names: columns.map(({ name }) => name),
  }));
  const kinds = await sql<{ kind: string; count: number; names: string[] }[]>`
    with sent as (
      select * from json_to_recordset(${
        textParameter(sql, JSON.stringify(sent))
      }::json) s (id oid, filter text, names text[])
    ), spaces as (
      select oid from pg_namespace
      where nspname !~ '^pg_' and nspname not in ('information_schema', 'conveyor')
    ), of_extensions as (
      select classid, objid from pg_depend where deptype = 'e'
    ), things(place, kind, name) as (
      select 1, 'large objects', oid::text from pg_largeobject_metadata
      union all select 2, case when attgenerated = '' then 'excluded columns' else 'generated columns' end,
        format('%s.%I', id::regclass, attname)
      from sent join pg_attribute on attrelid = id
      where attnum > 0 and not attisdropped and attname <> all(names)
      union all select 3, 'rows outside a filter', format('%s %s', id::regclass, filter)
      from sent where filter is not null
      union all select 4, 'changes of unlogged or foreign partitions', oid::regclass::text
      from pg_class where relispartition and (relkind = 'f' or relkind = 'r' and relpersistence = 'u')
        and pg_partition_root(oid) in (select id from sent)
      union all select 5, case relkind
          when 'S' then 'values of sequences' when 'm' then 'materialized views'
          when 'v' then 'views' when 'f' then 'foreign tables' else 'tables' end, oid::regclass::text
      from pg_class where relkind in ('r', 'p', 'f', 'm', 'v', 'S') and not relispartition
        and relnamespace in (table spaces) and oid not in (select id from sent)
        and oid not in (select inhparent from pg_inherits join pg_class p on p.oid = inhrelid
          where p.relispartition and inhrelid in (select id from sent))
        and (tableoid, oid) not in (table of_extensions)
      union all select 6, 'functions', oid::regproc::text from pg_proc
      where pronamespace in (table spaces) and (tableoid, oid) not in (table of_extensions)
        and not exists(select from pg_depend where classid = pg_proc.tableoid and objid = oid and deptype = 'i')
      union all select 7, 'triggers', format('%I on %s', tgname, id::regclass)
      from sent join pg_trigger on tgrelid = id where not tgisinternal
    ), numbered as (
      select *, row_number() over (partition by kind order by name) as nth from things
    )
    select kind, count(*)::float8 as count,
      json_agg(name order by nth) filter (where nth <= ${inspectionNamesMax}) as names
    from numbered group by place, kind order by place, kind`;
  return kinds.map(({ kind, count, names }) =>
    `${kind}: ${names.join(", ")}${
      count > names.length ? ` and ${count - names.length} more` : ""
    }`
  );
}
