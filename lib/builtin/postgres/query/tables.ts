/** The statement that lists the tables of a database. It needs no right. */

const namesOf = (ids: string): string =>
  `array(select json_build_object('schema', nspname, 'name', relname)
    from pg_class as o join pg_namespace as n on n.oid = relnamespace where o.oid = any(array(${ids})))`;

/** Gives a JSON array of `PostgresTable`. The children of a table that is not partitioned are tables of their own. */
export const tablesSql = `select coalesce(json_agg(json_build_object(
    'schema', nspname, 'name', relname,
    'from', case relkind when 'r' then 'only ' else '' end || format('%I.%I', nspname, relname),
    'canLock', relkind in ('r', 'p'),
    'isVisible', pg_table_is_visible(c.oid),
    'needsName', relkind not in ('r', 'p') or nspname = 'conveyor',
    'obstacle', case
      when not has_schema_privilege(s.oid, 'usage') then 'no USAGE privilege on its schema'
      when not has_table_privilege(c.oid, 'select') then 'no SELECT privilege'
      when not exists (select from pg_attribute where attrelid = c.oid and attnum > 0 and not attisdropped) then 'no columns'
      when row_security_active(c.oid) then 'row security hides rows' end,
    'parents', ${
  namesOf(
    "select relid from pg_partition_ancestors(c.oid) where c.relispartition and relid <> c.oid",
  )
},
    'refersTo', ${
  namesOf("select confrelid from pg_constraint where conrelid = c.oid")
},
    'key', array(
      select attname from pg_constraint, unnest(conkey) with ordinality as part (number, place), pg_attribute
      where conrelid = c.oid and contype = 'p' and attrelid = c.oid and attnum = number order by place)
  ) order by nspname, relname), '[]') from pg_class as c join pg_namespace as s on s.oid = relnamespace
  where nspname !~ '^(pg_|information_schema$)' and relkind in ('r', 'p', 'v', 'm', 'f')`;
