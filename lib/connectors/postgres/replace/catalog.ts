/** Reads what `replace` must know of a table, or of its draft. */
import { keyMark } from "../../shared/sql/definitions/rules.ts";
import type { Reference } from "../../shared/sql/replace/swap_steps.ts";
import { type Sql, textParameter } from "../database.ts";
import { type ColumnWith, describeColumns } from "../table_columns.ts";

export interface Relation {
  /** Quoted for SQL. */
  readonly name: string;
  /** True for a plain or a partitioned table. */
  readonly isTable: boolean;
  readonly isOwned: boolean;
  readonly mayDelete: boolean;
  readonly hasRowSecurity: boolean;
  /** True if a BEFORE INSERT trigger can change a row. */
  readonly hasTrigger: boolean;
  readonly hasAnyTrigger: boolean;
  /** True if rows can conflict in a way that the unique indexes of the table do not show. */
  readonly hidesConflicts: boolean;
  readonly columns: readonly RelationColumn[];
  /** The unique indexes that are not deferrable. The primary key is first. */
  readonly indexes: readonly UniqueIndex[];
  readonly checks: readonly string[];
  readonly references: readonly Reference[];
}

const columnFacts = [
  "name",
  "type",
  "commentSql",
  "isNotNull",
  "isGenerated",
  "isIdentity",
  "isAlwaysIdentity",
  "hasVolatileDefault",
  "sequence",
  "isInView",
  "user",
] as const;

export type RelationColumn = ColumnWith<typeof columnFacts>;

/** True if each new row gets another value by default, as from a sequence, and NULL is no value. */
export function isAutomatic(column: RelationColumn): boolean {
  return column.isIdentity || column.isNotNull && column.hasVolatileDefault;
}

export interface UniqueIndex {
  /** The CREATE statement. */
  readonly sql: string;
  readonly columns: readonly string[];
  readonly isPlain: boolean;
}

/** The names of columns, in the order of an array of their numbers. */
export const namesSql = (table: string, numbers: string): string => `
  array(select attname from unnest(${numbers}) with ordinality as key (number, place)
    join pg_attribute on attrelid = ${table} and attnum = number order by place)`;

const relationSql = `
  with tree as (
    select to_regclass($1) as oid union select relid from pg_partition_tree(to_regclass($1))),
  before_insert as (
    select from pg_trigger where tgrelid in (table tree) and tgtype & 7 = 7)
  select c.oid::regclass::text as name, relkind in ('r', 'p') as "isTable",
    pg_has_role(relowner, 'usage') as "isOwned",
    has_table_privilege(c.oid, 'delete') as "mayDelete",
    row_security_active(c.oid) as "hasRowSecurity",
    exists(table before_insert) as "hasTrigger",
    exists(select from pg_trigger where tgrelid in (table tree) and not tgisinternal) as "hasAnyTrigger",
    exists(table before_insert) or relkind = 'p' or exists(
      select from pg_index where indrelid = c.oid and indisexclusion) as "hidesConflicts",
    ${describeColumns("c.oid", columnFacts)} as columns,
    to_json(array(
      select json_build_object(
        'sql', pg_get_indexdef(indexrelid),
        'columns', ${namesSql("c.oid", "indkey[0:indnkeyatts - 1]")},
        'isPlain', indpred is null and indexprs is null)
      from pg_index
      where indrelid = c.oid and indisunique and indisvalid and indimmediate and not indisexclusion
      order by indisprimary desc, indexrelid
    )) as indexes,
    to_json(array(select conname from pg_constraint where conrelid = c.oid and contype = 'c')) as checks,
    to_json(array(
      select json_build_object(
        'table', conrelid::regclass::text,
        'columns', ${namesSql("conrelid", "conkey")},
        'targets', ${namesSql("confrelid", "confkey")})
      from pg_constraint
      where contype = 'f' and conparentid = 0
        and confrelid in (table tree union select relid from pg_partition_ancestors(c.oid))
    )) as references
  from pg_class c where c.oid = to_regclass($1)`;

/** Undefined if nothing has this name. */
export async function readRelation(
  sql: Pick<Sql, "unsafe" | "typed">,
  name: string,
): Promise<Relation | undefined> {
  const parameters = [textParameter(sql, name)];
  return (await sql.unsafe<Relation[]>(relationSql, parameters))[0];
}

export interface Location {
  /** Null if the table is missing, and the search path has no schema. */
  readonly schema: string | null;
  readonly name: string;
  /** Quoted for SQL. Null if the table is missing. */
  readonly found: string | null;
  readonly isLogged: boolean;
  readonly hasSchema: boolean;
  /** True if the user may create the table, and its schema if that is missing. */
  readonly mayCreate: boolean;
}

/** Where each table is, or will be. All ways to write its name give the same. */
export function locate(
  sql: Pick<Sql, "unsafe" | "typed">,
  tables: readonly string[],
): Promise<readonly Location[]> {
  const query = `
    select schema, parts[cardinality(parts)]::name as name, c.oid::regclass::text as found,
      c.relpersistence = 'p' as "isLogged", s.oid is not null as "hasSchema",
      coalesce(has_schema_privilege(s.oid, 'create'),
        schema is not null and has_database_privilege(current_database(), 'create')) as "mayCreate"
    from json_array_elements_text($1::json) with ordinality as given (text, place)
      left join pg_class c on c.oid = to_regclass(text)
      cross join parse_ident(text) as parts
      cross join coalesce((select nspname from pg_namespace where oid = c.relnamespace),
        parts[cardinality(parts) - 1], current_schema()) as schema
      left join pg_namespace s on s.nspname = schema
    order by place`;
  return sql.unsafe<Location[]>(query, [
    textParameter(sql, JSON.stringify(tables)),
  ]);
}

/**
 * Returns statements to drop the copied foreign keys among these tables, and to add the keys again. With the keys,
 * the server would search a child for each deleted row, and a new row could not take the unique value of an old one.
 */
export function copiedKeys(
  sql: Pick<Sql, "unsafe" | "typed">,
  tables: readonly string[],
): Promise<readonly Record<"drop" | "add", string>[]> {
  return sql.unsafe(
    `with given as (select to_regclass(json_array_elements_text($1::json)))
    select format('alter table %s drop constraint %I', c.oid::regclass, conname) as drop,
      format('alter table %s add constraint %I %s; comment on constraint %2$I on %1$s is %4$L',
        c.oid::regclass, conname, pg_get_constraintdef(k.oid), '${keyMark}') as add
    from pg_constraint k join pg_class c on c.oid = conrelid
    where conrelid in (table given) and confrelid in (table given) and pg_has_role(relowner, 'usage')
      and obj_description(k.oid, 'pg_constraint') = '${keyMark}'`,
    [textParameter(sql, JSON.stringify(tables))],
  );
}

/** The drafts of the user in these schemas, of this run and of others. */
export function draftsIn(
  sql: Sql,
  schemas: readonly string[],
): Promise<readonly { schema: string; name: string; found: string }[]> {
  return sql`
    select nspname as schema, relname as name, c.oid::regclass::text as found
    from pg_class c join pg_namespace s on s.oid = relnamespace
    where ${textParameter(sql, JSON.stringify(schemas))}::jsonb ? nspname
      and starts_with(relname, '_conveyor_draft_') and relkind = 'r' and pg_has_role(relowner, 'usage')`;
}

/** The statements that give drafts the names of their tables. Their constraints get their usual names, if those are free. */
export async function renameStatements(
  sql: Pick<Sql, "unsafe" | "typed">,
  drafts: readonly { readonly name: string; readonly table: string }[],
): Promise<string> {
  const query = `
    select array_to_string(array(
      select format('alter table %s rename constraint %I to %I', c.oid::regclass, conname, wanted)
      from pg_constraint, replace(conname, relname, name) as wanted
      where conrelid = c.oid and wanted <> conname and octet_length(wanted) < 64
        and to_regclass(format('%s.%I', relnamespace::regnamespace, wanted)) is null
    ) || format('alter table %s rename to %I', c.oid::regclass, name), ';') as text
    from json_array_elements($1::json) as draft, pg_class c,
      parse_ident(draft ->> 'table') as parts, coalesce(parts[cardinality(parts)]) as name
    where c.oid = to_regclass(draft ->> 'name')`;
  const list = textParameter(sql, JSON.stringify(drafts));
  return (await sql.unsafe(query, [list])).map(({ text }) => text).join(";");
}
