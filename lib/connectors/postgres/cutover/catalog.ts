/** What no dump says about a database: its server, roles and extensions, and what its user may not read. */
import type { Sql } from "../database.ts";

export interface Catalog {
  readonly major: number;
  /** All names are without quotes. */
  readonly user: string;
  readonly database: string;
  /** The encoding, and how texts sort. */
  readonly locale: string;
  readonly isSuperuser: boolean;
  /** For "pg_database_owner", the owner of the database. */
  readonly publicOwner: string;
  /** True if PUBLIC has a right on a table or view of the application, or on a function with its owner's rights. */
  readonly isOpen: boolean;
  readonly roles: ReadonlyMap<string, Role>;
  readonly memberships: readonly Membership[];
  /** The extensions that are installed or available. */
  readonly extensions: ReadonlyMap<string, Extension>;
  /** pg_dump locks each table, so it must skip these. */
  readonly unreadable: readonly Record<"schema" | "name", string>[];
}

export interface Role {
  readonly name: string;
  /** True if the user has its rights. */
  readonly isUsable: boolean;
  readonly isSuperuser: boolean;
  readonly canLogin: boolean;
  readonly mayConnect: boolean;
  readonly inherits: boolean;
  readonly bypassesRls: boolean;
  /** "name=value", for all databases. */
  readonly settings: readonly string[];
  /** Its rights on the schema "public". */
  readonly rights: readonly string[];
}

export interface Membership {
  readonly role: string;
  readonly member: string;
  /** False if the member needs SET ROLE. */
  readonly inherits: boolean;
}

/** Only an installed extension has an owner and a schema. */
export interface Extension {
  readonly name: string;
  readonly version: string;
  readonly owner: string | null;
  readonly schema: string | null;
}

const rows = (query: string) => `to_json(array(select r from (${query}) r))`;

/** Since PostgreSQL 16 a membership has options, and the creator of a role gets one without any rights. */
const catalogSql = `
  select current_setting('server_version_num')::int / 10000 as major,
    current_user as user, datname as database, current_setting('is_superuser')::boolean as "isSuperuser",
    concat_ws(' ', pg_encoding_to_char(encoding), datcollate,
      to_jsonb(d) ->> 'daticulocale', to_jsonb(d) ->> 'datlocale') as locale,
    (select pg_get_userbyid(case nspowner when to_regrole('pg_database_owner') then datdba else nspowner end)
      from pg_namespace where nspname = 'public') as "publicOwner",
    exists(select from pg_class c join pg_namespace n on n.oid = relnamespace
      where relkind in ('r', 'p', 'v', 'm') and nspname !~ '^(pg_|(information_schema|conveyor)$)'
        and (has_any_column_privilege('public', c.oid, 'select, insert, update') or has_table_privilege('public', c.oid, 'delete'))
        and not exists(select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e')
    ) or exists(select from pg_proc p where prosecdef and has_function_privilege('public', p.oid, 'execute')
      and prorettype not in ('trigger'::regtype, 'event_trigger'::regtype)
      and not exists(select from pg_depend where classid = 'pg_proc'::regclass and objid = p.oid and deptype = 'e')
    ) as "isOpen",
  ${
    rows(`select rolname as name, pg_has_role(oid, 'usage') as "isUsable",
    rolsuper as "isSuperuser", rolcanlogin as "canLogin", rolinherit as inherits,
    has_database_privilege(oid, current_database(), 'connect') as "mayConnect",
    rolbypassrls as "bypassesRls", coalesce(rolconfig, '{}') as settings, array(
      select it from unnest('{USAGE,CREATE}'::text[]) it
      where has_schema_privilege(oid, to_regnamespace('public'), it)) as rights
    from pg_roles order by 1`)
  } as roles, ${
    rows(`select pg_get_userbyid(roleid) as role, rolname as member, inherits
    from pg_auth_members m join pg_roles on pg_roles.oid = member,
      coalesce((to_jsonb(m) -> 'inherit_option')::boolean, rolinherit) as inherits
    where inherits or to_jsonb(m) -> 'set_option' is distinct from 'false' order by 2, 1`)
  } as memberships, ${
    rows(
      `select coalesce(extname, name) as name, coalesce(extversion, default_version) as version,
    pg_get_userbyid(extowner) as owner, (select nspname from pg_namespace where oid = extnamespace) as schema
    from pg_extension full join pg_available_extensions on name = extname`,
    )
  } as extensions, ${
    rows(
      `select nspname as schema, relname as name from pg_class c join pg_namespace n on n.oid = relnamespace
    where relkind in ('r', 'p') and nspname !~ '^(pg_|(information_schema|conveyor)$)'
      and not (has_schema_privilege(n.oid, 'usage')
        and has_table_privilege(coalesce(pg_partition_root(c.oid), c.oid), 'select'))
      and not exists(select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e')
    order by 1, 2`,
    )
  } as unreadable
  from pg_database d where datname = current_database()`;

export async function readCatalog(sql: Sql): Promise<Catalog> {
  const [row] = await sql.unsafe(catalogSql);
  const byName = <T extends { name: string }>(all: T[]) =>
    new Map(all.map((each) => [each.name, each]));
  return {
    ...row as unknown as Catalog,
    roles: byName<Role>(row!.roles),
    extensions: byName<Extension>(row!.extensions),
  };
}
