/**
 * Changes the types of columns, or drops a primary key, although other objects depend on them. It drops these
 * objects, and creates them again from the server's own definitions. An object that no longer fits is set aside.
 */
import { isInteger } from "../../shared/column_types/data_type.ts";
import { typeNamed } from "../../shared/column_types/postgres_types.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { retypeClause } from "../retype_sql.ts";
import { type Alteration, missingRight } from "./alteration.ts";
import { readCatalog, type TargetTable } from "./target_table.ts";
import { typeSql } from "./type_plan.ts";

interface Dependent {
  readonly kind: string;
  readonly name: string;
  readonly removal: string;
  readonly definition: string;
  /** A weaker form, for a foreign key whose rows have not all arrived. */
  readonly weaker: string | null;
  /** Replaces a restrictive policy, whose loss would show more rows. */
  readonly guard: string | null;
}

/** The new type of each column, by its name. */
export type NewTypes = ReadonlyMap<string, string>;

export function retypeSql({ sqlName }: TargetTable, types: NewTypes): string {
  const clauses = Array.from(types, ([name, type]) => {
    const sql = typeSql(type);
    // The server needs no rewrite for some built-in types. A cast to a size would cut a value without an error.
    const cast = typeNamed(type).kind === "string" ? "" : `::${sql}`;
    return retypeClause(name, sql, `${identifier(name)}::text${cast}`);
  });
  return `alter table ${sqlName} ${clauses.join(", ")}`;
}

/** Drops the dependents of these columns and of the primary key `key`, runs `work`, and creates them again. */
export async function withoutDependents(
  alteration: Alteration,
  table: TargetTable,
  { types = new Map(), key }: { types?: NewTypes; key?: string | undefined },
  work: () => Promise<unknown>,
): Promise<void> {
  const dependents = await readDependents(alteration, table, types, key);
  alteration.advice = undefined;
  for (const { removal } of dependents.toReversed()) {
    await alteration.run(removal);
  }
  for (const { name, isIdentity, isGenerated } of table.columns) {
    const type = types.get(name);
    if (type === undefined) continue;
    const alter = `alter table ${table.sqlName} alter ${identifier(name)}`;
    if (isGenerated) await alteration.run(`${alter} drop expression`);
    if (isIdentity && !isInteger(typeNamed(type))) {
      await alteration.run(`${alter} drop identity`);
    }
  }
  await work();
  await alteration.restore("of all tables");
  for (const { kind, name, definition, weaker, guard } of dependents) {
    const refusal = await alteration.attempt(definition);
    if (!refusal || weaker && !await alteration.attempt(weaker)) continue;
    if (guard) await alteration.run(guard);
    await alteration.setAside({
      kind,
      name,
      reason:
        `it does not fit ${table.sqlName} after a migration (${refusal.message})`,
      definition: weaker ?? definition,
    });
  }
}

/** Throws the server's refusal if the user may not drop the dependents of these columns. Changes nothing. */
export async function requireRightToDrop(
  alteration: Alteration,
  table: TargetTable,
  types: NewTypes,
): Promise<void> {
  const dependents = await readDependents(alteration, table, types, undefined);
  const removals = dependents.map(({ removal }) => removal).reverse();
  // The last statement fails, which undoes the others.
  const refusal = await alteration.attempt(
    [...removals, "select 1 / 0"].join("; "),
  );
  if (refusal?.code === missingRight) throw refusal;
}

/** In the order of their creation. */
function readDependents(
  { sql }: Alteration,
  { id }: TargetTable,
  types: NewTypes,
  key: string | undefined,
): Promise<readonly Dependent[]> {
  const names = JSON.stringify([...types.keys()]);
  return readCatalog(
    sql,
    sql<Dependent[]>`
      with recursive family(member) as (
        select ${id}::bigint::oid union select inhrelid from family join pg_inherits on inhparent = member
      ), retyped as (
        select attrelid, attnum from family join pg_attribute on attrelid = member
        where attname::text in (select json_array_elements_text(${names}::text::json))
      ), generated as (
        select distinct adrelid, adnum from pg_attrdef d
        join pg_attribute a on (attrelid, attnum) = (adrelid, adnum) and attgenerated <> ''
        join pg_depend on (classid, objid, objsubid) in (
          ('pg_attrdef'::regclass::oid, d.oid, 0), ('pg_class'::regclass::oid, adrelid, adnum::int))
        where (refobjid, refobjsubid) in (table retyped) and (adrelid, adnum) not in (table retyped)
      ), found(class, id, depth) as (
        select classid, objid, 1 from pg_depend
        where refclassid = 'pg_class'::regclass and (refobjid, refobjsubid) in (table retyped union table generated)
          or refobjid in (
            select unnest(array[oid, conindid]) from pg_constraint
            where conrelid = ${id}::bigint::oid and conname = ${key ?? null}
          ) and deptype = 'n'
        union
        select classid, objid, depth + 1 from found
        join pg_rewrite r on class = 'pg_rewrite'::regclass and r.oid = found.id and rulename = '_RETURN'
        join pg_depend on refclassid = 'pg_class'::regclass and refobjid = ev_class and objid <> r.oid
      ), objects as (select class::regclass::text, id, max(depth) as depth from found group by 1, 2)
      select * from (
        select 0 as place, 'default' as kind, attname::text as name,
          format('alter table only %s alter %I drop default', adrelid::regclass, attname) as removal,
          format('alter table only %s alter %I set default %s', adrelid::regclass, attname,
            pg_get_expr(adbin, adrelid)) as definition,
          null as weaker, null as guard
        from pg_attrdef join pg_attribute on (attrelid, attnum) = (adrelid, adnum) and attgenerated = ''
        where (adrelid, adnum) in (table retyped)
        union all
        select 0, 'generated column', attname, format('alter table %s drop %I', adrelid::regclass, attname),
          format('alter table %s add %I %s generated always as (%s) %s', adrelid::regclass, attname,
            format_type(atttypid, atttypmod), pg_get_expr(adbin, adrelid),
            case attgenerated when 's' then 'stored' else 'virtual' end),
          null, null
        from generated join pg_attrdef using (adrelid, adnum)
        join pg_attribute on (attrelid, attnum) = (adrelid, adnum) and attinhcount = 0
        union all
        select depth, case relkind when 'm' then 'materialized view' else 'view' end, v.oid::regclass::text,
          format('drop %s %s', word, v.oid::regclass),
          concat_ws('; ',
            format('create %s %s %s as %s%s', word, v.oid::regclass,
              'with (' || array_to_string(reloptions, ', ') || ')', rtrim(pg_get_viewdef(v.oid), ';'),
              case when not relispopulated then ' with no data' end),
            (select string_agg(format('grant %s on %s to %s%s', privilege_type, v.oid::regclass,
                case grantee when 0 then 'public' else grantee::regrole::text end,
                case when is_grantable then ' with grant option' end), '; ')
              from aclexplode(relacl) where grantee <> relowner),
            format('comment on %s %s is %L', word, v.oid::regclass, obj_description(v.oid, 'pg_class')),
            format('alter %s %s owner to %s', word, v.oid::regclass, relowner::regrole)),
          null, null
        from objects join pg_rewrite r on class = 'pg_rewrite' and r.oid = id and rulename = '_RETURN'
        join pg_class v on v.oid = ev_class,
        lateral (select case relkind when 'm' then 'materialized view' else 'view' end) kinds(word)
        union all
        select depth, 'rule', rulename, format('drop rule %I on %s', rulename, ev_class::regclass),
          pg_get_ruledef(id), null, null
        from objects join pg_rewrite r on class = 'pg_rewrite' and r.oid = id and rulename <> '_RETURN'
        union all
        select depth, 'index', relname, format('drop index %s', id::regclass),
          replace(pg_get_indexdef(id), ' ON ONLY ', ' ON '), null, null
        from objects join pg_class c on class = 'pg_class' and c.oid = id
        where relkind in ('i', 'I') and not relispartition
          and not exists(select from pg_constraint where conindid = id and contype <> 'f')
        union all
        select depth + (contype = 'f')::int, 'constraint', conname,
          format('alter table %s drop constraint %I', conrelid::regclass, conname), addition,
          case when contype = 'f' and convalidated then addition || ' not valid' end, null
        from objects join pg_constraint c on class = 'pg_constraint' and c.oid = id,
        format('alter table %s add constraint %I %s', conrelid::regclass, conname, pg_get_constraintdef(id)) addition
        where contype in ('c', 'f', 'x') and coninhcount = 0 and conparentid = 0
        union all
        select depth, 'trigger', tgname, format('drop trigger %I on %s', tgname, tgrelid::regclass),
          pg_get_triggerdef(id) || case tgenabled when 'O' then '' else format('; alter table %s %s trigger %I',
            tgrelid::regclass,
            case tgenabled when 'D' then 'disable' when 'R' then 'enable replica' else 'enable always' end,
            tgname) end,
          null, null
        from objects join pg_trigger t on class = 'pg_trigger' and t.oid = id
        where not tgisinternal and tgparentid = 0
        union all
        select depth, 'policy', polname, 'drop policy ' || target,
          concat('drop policy if exists ', target, '; ', head,
            ' using (' || pg_get_expr(polqual, polrelid) || ')',
            ' with check (' || pg_get_expr(polwithcheck, polrelid) || ')'),
          null,
          case when not polpermissive then
            head || case polcmd when 'a' then ' with check (false)' else ' using (false)' end end
        from objects join pg_policy p on class = 'pg_policy' and p.oid = id,
        format('%I on %s', polname, polrelid::regclass) target,
        format('create policy %s as %s for %s to %s', target,
          case when polpermissive then 'permissive' else 'restrictive' end,
          case polcmd when 'r' then 'select' when 'a' then 'insert' when 'w' then 'update'
            when 'd' then 'delete' else 'all' end,
          (select string_agg(case role when 0 then 'public' else role::regrole::text end, ', ')
            from unnest(polroles) role)) head
      ) dependents order by place, name`,
  );
}
