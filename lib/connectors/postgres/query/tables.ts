/** The statement that lists the tables of a database. It needs no right. */
import type { ListedTable } from "../../shared/sql/query/dialect.ts";

export interface PostgresTable extends ListedTable {
  readonly id: number;
  readonly from: string;
  readonly canLock: boolean;
}

const namesOf = (
  ids: string,
): string => `array(select json_build_object('schema', nspname, 'name', relname)
    from pg_class as o join pg_namespace as n on n.oid = relnamespace where o.oid = any(array(${ids})))`;

const columnCount = (id: string): string =>
  `(select count(*) from pg_attribute where attrelid = ${id} and attnum > 0 and not attisdropped)`;

/**
 * Gives a JSON array of `PostgresTable`. A primary key does not cover the tables that inherit, unless they are the
 * chunks in the schema of an extension.
 */
export const tablesSql = `with recursive lineage (child, parent) as (
    select inhrelid, inhparent from pg_inherits
    union select child, inhparent from lineage join pg_inherits on inhrelid = parent),
  ancestors as materialized (select child, array_agg(parent) as ids from lineage group by child),
  of_extension as (select classid, objid from pg_depend where deptype = 'e')
  select coalesce(json_agg(json_build_object(
    'schema', nspname, 'name', relname, 'id', c.oid::bigint,
    'from', format('%I.%I', nspname, relname),
    'canLock', relkind in ('r', 'p'),
    'rows', greatest(reltuples, 0),
    'isVisible', pg_table_is_visible(c.oid),
    'kind', case
      when nspname = 'conveyor' or (c.tableoid, c.oid) in (table of_extension)
        or (s.tableoid, s.oid) in (table of_extension) then 'internal'
      when relkind in ('r', 'p') then 'table' else 'view' end,
    'obstacle', case
      when not has_schema_privilege(s.oid, 'usage') then 'no USAGE privilege on its schema'
      when not has_table_privilege(c.oid, 'select') then 'no SELECT privilege'
      when ${columnCount("c.oid")} = 0 then 'no columns'
      when pg_is_in_recovery() and (relpersistence = 'u' or c.oid in (
        select parent from lineage join pg_class as heir on heir.oid = lineage.child where heir.relpersistence = 'u'))
        then 'unlogged, so only the primary has its rows'
      when row_security_active(c.oid) then 'row security hides rows' end,
    'parents', ${namesOf("select unnest(ids)")},
    'addsColumns', exists (
      select from pg_inherits where inhrelid = c.oid and ${
        columnCount("inhparent")
      } < ${columnCount("c.oid")}),
    'refersTo', ${
      namesOf("select confrelid from pg_constraint where conrelid = c.oid")
    },
    'key', array(
      select attname from pg_constraint, unnest(conkey) with ordinality as part (number, place), pg_attribute
      where conrelid = c.oid and contype = 'p' and attrelid = c.oid and attnum = number
        and (relkind = 'p' or not relhassubclass or not exists (
          select from pg_inherits join pg_class as heir on heir.oid = inhrelid
          where inhparent = c.oid and (s.tableoid, heir.relnamespace) not in (table of_extension)))
      order by place)
  ) order by nspname, relname), '[]') from pg_class as c join pg_namespace as s on s.oid = relnamespace
  left join ancestors on child = c.oid
  where nspname !~ '^(pg_|information_schema$)' and relkind in ('r', 'p', 'v', 'm', 'f')`;
