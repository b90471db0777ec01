/**
 * PostgreSQL changes no type under a view. So the views go, and return in the same transaction. If one has something
 * that would not return, they all stay, and the server refuses the change. A mirror cannot stop for that, so
 * `mirror/dependents.ts` sets objects aside instead.
 */
import { literal } from "../mirror/sql_names.ts";

/** These are about the view `v`. DROP VIEW itself refuses a view that a function or a table needs. */
const rights = "aclexplode(coalesce(relacl, acldefault('r', relowner)))";
const grantee =
  "case grantee when 0 then 'public' else grantee::regrole::text end";
const canReturn = `relkind = 'v' and relpersistence = 'p'
  and not exists (select from pg_depend where refclassid = 'pg_class'::regclass and refobjid = v.oid and deptype = 'a')
  and not exists (select from pg_attribute where attrelid = v.oid and attacl is not null)
  and not exists (select from pg_seclabel where objoid = v.oid)
  and not exists (select from ${rights} where grantor <> relowner)`;
const creation = `concat_ws(';',
  format('create view %s %s as %s', name, 'with (' || array_to_string(reloptions, ',') || ')', pg_get_viewdef(v.oid)),
  format('comment on view %s is %L', name, obj_description(v.oid, 'pg_class')),
  (select string_agg(format('comment on column %s.%I is %L', name, attname, col_description(v.oid, attnum)), ';')
    from pg_attribute where attrelid = v.oid),
  format('alter view %s owner to %s', name, relowner::regrole))`;
const grants = `array_to_string(array(
  select format('grant %s on %s to %s %s', privilege_type, name, ${grantee}, case when is_grantable then 'with grant option' end)
  from ${rights}), ';')`;

/** A statement that runs `change` without the views of a column. It revokes what default privileges give a new view. */
export function aroundViews(
  table: string,
  column: string,
  change: string,
): string {
  const body = `declare names text[]; creations text[]; grants text[];
  begin
    with recursive users (id, path) as (
      select ev_class, array[ev_class] from pg_depend
        join pg_rewrite r on classid = 'pg_rewrite'::regclass and r.oid = objid
        join pg_attribute on (attrelid, attnum) = (refobjid, refobjsubid)
      where refobjid = ${literal(table)}::regclass and attname = ${
        literal(column)
      }
      union
      select ev_class, path || ev_class from users join pg_depend on refobjid = id
        join pg_rewrite r on classid = 'pg_rewrite'::regclass and r.oid = objid
      where ev_class <> all (path)
    )
    select array_agg(name order by depth, id), array_agg(${creation} order by depth, id), array_agg(${grants} order by depth, id)
    into names, creations, grants
    from (select id, max(cardinality(path)) as depth from users group by id) views
      join pg_class v on v.oid = id, format('%s.%I', relnamespace::regnamespace, relname) name
    having bool_and(${canReturn});

    if names is not null then execute 'drop view ' || array_to_string(names, ','); end if;
    execute ${literal(change)};
    for n in 1 .. coalesce(cardinality(names), 0) loop
      execute creations[n];
      execute (select format('revoke all on %s from %s', names[n], string_agg(distinct ${grantee}, ','))
        from pg_class, ${rights} where oid = names[n]::regclass);
      execute grants[n];
    end loop;
  end`;
  return `do ${literal(body)}`;
}
