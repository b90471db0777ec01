/** Reads a database as the application's roles see it, in one query. */
import { callsSql, drawsSql } from "../../counters.ts";
import type { Queries } from "../../database.ts";
import type { Sight } from "./types.ts";

/** The search path of a role without settings. If the session's own hides it, that of a new server. */
export const serverPathSql = `
  select case when source in ('configuration file', 'command line') then setting else boot_val end as path
  from pg_settings where name = 'search_path'`;

/** The first of these wins: the role in this database, the role, the database, all roles. */
const setting = (name: string, column = "substr(it, strpos(it, '=') + 1)") => `(
  select ${column} from pg_db_role_setting, unnest(setconfig) it
  where setrole in (r.oid, 0) and setdatabase in (d.oid, 0) and starts_with(it, '${name}=')
  order by setrole = 0, setdatabase = 0 limit 1)`;
const nameOf = (id: string) => `(
  select format('%s.%I', relnamespace::regnamespace, relname) from pg_class where oid = ${id})`;
/** `test` says whether the login `l` has the right `it`. */
const rights = (owner: string, names: string, test: string, more = "") => `
  pg_get_userbyid(${owner}) as owner, pg_has_role(${owner}, 'usage') as "mayGrant",
  (select coalesce(json_object_agg(l.name, array(
    select it from unnest(${names}::text[]) it where ${test}
    union all select 'OWNER' where pg_has_role(l.id, ${owner}, 'usage') ${more})), '{}') from logins l) as rights`;
const isOwn = (catalog: string, id: string) =>
  `not exists(select from pg_depend where classid = '${catalog}'::regclass and objid = ${id} and deptype = 'e')`;
/** Without a policy, a role sees no row and can add none. */
const rowsSql = `union all select 'ROWS' where not relrowsecurity or l.bypasses
  or pg_has_role(l.id, relowner, 'usage') and not relforcerowsecurity
  or (select bool_or(polcmd in ('*', 'r')) and bool_or(polcmd in ('*', 'a')) from pg_policy, unnest(polroles) member
    where polrelid = c.oid and polpermissive and case member when 0 then true else pg_has_role(l.id, member, 'usage') end)`;

/** A routine with its owner's rights is skipped, because a new owner or grant would change what it may do. */
const sightSql = `
  with d as (select * from pg_database where datname = current_database()),
  logins as (
    select r.rolname as name, a.oid as id, a.rolname as "actsAs", a.rolsuper or a.rolbypassrls as bypasses,
      array_remove(array[case when not r.rolcanlogin then 'LOGIN' end,
        case when r.rolconnlimit = 0 and not r.rolsuper then 'CONNECTION LIMIT -1' end,
        case when r.rolvaliduntil < now() then 'VALID UNTIL ''infinity''' end], null) as locks,
      coalesce(${setting("search_path")}, $2) as path,
      case when ${setting("default_transaction_read_only")}::boolean then ${
        setting(
          "default_transaction_read_only",
          "case setrole when 0 then 'database' else 'role' end",
        )
      } end as "readOnlyBy",
      pg_has_role(a.oid, 'usage')
        and pg_has_role(a.oid, case when current_setting('server_version_num')::int < 160000 then 'member' else 'set' end)
        and (a.oid = datdba or current_setting('is_superuser') = 'off') as "isHeir"
    from d, pg_roles r, pg_roles a
    where r.rolname in (select json_array_elements_text($1::text::json))
      and a.oid = coalesce((select oid from pg_roles where rolname = ${
        setting("role")
      }), r.oid)
  ),
  n as (select * from pg_namespace where nspname !~ '^(pg_|(information_schema|conveyor)$)'),
  uses as (
    select id, array_agg(distinct ${nameOf("used")}) as tables from (
      select seqrelid as id, attrelid as used from (${drawsSql}) draws
      union select ev_class, refobjid from pg_rewrite w
      join pg_depend on classid = 'pg_rewrite'::regclass and objid = w.oid and refclassid = 'pg_class'::regclass
    ) pairs group by id
  ),
  calls as (
    select attrelid as id, jsonb_agg(distinct jsonb_build_object('schema', schema, 'name', name,
      'sequence', ${
        nameOf("seqrelid")
      })) as calls from (${callsSql}) found group by attrelid
  ),
  things as (
    select 1 as place, to_jsonb(t) as thing from (
      select 'database' as kind, datname as schema, datname as name, quote_ident(datname) as sql,
        ${
          rights(
            "datdba",
            "'{CONNECT}'",
            "has_database_privilege(l.name, d.oid, it)",
          )
        } from d) t
    union all select 2, to_jsonb(t) from (
      select 'schema' as kind, nspname as schema, nspname as name, quote_ident(nspname) as sql,
        ${
          rights(
            "nspowner",
            "'{USAGE,CREATE}'",
            "has_schema_privilege(l.id, n.oid, it)",
          )
        } from n) t
    union all select case relkind when 'S' then 4 else 3 end, to_jsonb(t) - 'relkind' from (
      select relkind, case relkind when 'S' then 'sequence' when 'v' then 'view' when 'm' then 'materialized view'
          else 'table' end as kind,
        nspname as schema, relname as name, format('%I.%I', nspname, relname) as sql, coalesce(tables, '{}') as tables,
        coalesce(calls, '[]') as calls, relispartition as "isPartition", relrowsecurity as "hasRowSecurity",
        case relkind when 'r' then pg_relation_size(c.oid) = 0 else true end as "isEmpty",
        array(select attname from pg_attribute
          where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated = '') as columns,
        (select min(case deptype when 'i' then 'identity' else 'serial' end) from pg_depend
          where relkind = 'S' and classid = 'pg_class'::regclass and objid = c.oid and deptype in ('a', 'i')) as tie,
        ${
          rights(
            "relowner",
            "(case relkind when 'S' then '{USAGE}' else '{SELECT,INSERT,UPDATE,DELETE}' end)",
            "case relkind when 'S' then has_sequence_privilege(l.id, c.oid, 'usage, update') else has_table_privilege(l.id, c.oid, it) end",
            rowsSql,
          )
        }
      from pg_class c join n on n.oid = relnamespace left join uses on uses.id = c.oid left join calls on calls.id = c.oid
      where relkind in ('r', 'p', 'v', 'm', 'S') and ${
        isOwn("pg_class", "c.oid")
      }) t
    union all select 5, to_jsonb(t) from (
      select 'routine' as kind, nspname as schema, proname as name, p.oid::regprocedure::text as sql,
        ${
          rights(
            "proowner",
            "'{EXECUTE}'",
            "has_function_privilege(l.id, p.oid, it)",
          )
        }
      from pg_proc p join n on n.oid = pronamespace where not prosecdef and ${
        isOwn("pg_proc", "p.oid")
      }) t
    union all select 6, to_jsonb(t) from (
      select 'type' as kind, nspname as schema, typname as name, format('%I.%I', nspname, typname) as sql,
        ${
          rights("typowner", "'{USAGE}'", "has_type_privilege(l.id, y.oid, it)")
        }
      from pg_type y join n on n.oid = typnamespace where typtype in ('e', 'd') and ${
        isOwn("pg_type", "y.oid")
      }) t
  )
  select current_database() as database, current_user as user, current_setting('is_superuser')::boolean as "isSuperuser",
    (select coalesce(json_agg(l order by name), '[]') from logins l) as logins,
    (select json_agg(thing || jsonb_build_object('key', concat(thing ->> 'kind', ' ',
      case when place > 2 then thing ->> 'schema' || '.' end, thing ->> 'name')) order by place, thing ->> 'sql')
    from things) as things`;

/** A role that the server lacks gets no login. */
export async function readSight(
  sql: Pick<Queries, "unsafe">,
  roles: readonly string[],
  serverPath: string,
): Promise<Sight> {
  const [sight] = await sql.unsafe<Sight[]>(sightSql, [
    JSON.stringify(roles),
    serverPath,
  ]);
  return sight!;
}
