/** Reads the definitions of tables from the catalog. It needs no right. */
import type {
  DefinedColumn,
  TableDefinition,
} from "../../shared/contract/table_definition.ts";
import { isUserComment } from "../../shared/sql/definitions/comments.ts";
import { CatalogTypes, type TypeUse } from "../backfill/catalog_types.ts";
import { postgresFamily, type Sql, textParameter } from "../database.ts";
import { defaultIn, nowDigitsIn } from "../default_sql.ts";
import { namesSql } from "../replace/catalog.ts";

interface Entry extends Omit<TableDefinition, "family" | "columns"> {
  readonly columns: readonly CatalogColumn[];
  readonly comment: string | null;
}

interface CatalogColumn extends TypeUse {
  readonly name: string;
  readonly isRequired: boolean;
  readonly next: string | null;
  readonly default: string | null;
  readonly comment: string | null;
}

const dateType = 1082;

/** Types then have their schema, and the constants of defaults have one spelling. */
const settingsSql =
  `begin read only; set local search_path = ''; set local jit = off; set local datestyle = iso;
  set local timezone = 'UTC'; set local standard_conforming_strings = on; set local bytea_output = hex`;

const isPlainIndex =
  `indpred is null and indexprs is null and not indisexclusion
  and not to_jsonb(pg_index) @> '{"indnullsnotdistinct": true}'
  and relam in (select oid from pg_am where amname in ('btree', 'hash'))
  and not exists (select from pg_opclass o where o.oid = any(indclass) and not opcdefault)`;
const indexesSql = `pg_index join pg_class i on i.oid = indexrelid
  where indrelid = c.oid and indisvalid and not (indisprimary and "hasKey")`;
const columnsSql =
  `pg_attribute left join pg_attrdef on adrelid = attrelid and adnum = attnum
  where attrelid = c.oid and attnum > 0 and not attisdropped`;

/** The members of a `ForeignKey` besides its parent, from the constraint `k`. */
export const keyFieldsSql = `'name', conname, 'columns', ${
  namesSql("conrelid", "conkey")
}, 'referenced', ${namesSql("confrelid", "confkey")},
        'actions', coalesce(substring(pg_get_constraintdef(k.oid)
          from '[)] ((?:(?:MATCH FULL|ON (?:UPDATE|DELETE) (?:CASCADE|RESTRICT|SET NULL|SET DEFAULT)) ?)+)'), ''),
        'deferral', case when condeferred then 'DEFERRED' when condeferrable then 'IMMEDIATE' end`;

const definitionsSql = `select obj_description(c.oid, 'pg_class') as comment,
    to_json(array(
      select json_build_object('name', attname, 'type', atttypid::bigint, 'modifier', atttypmod,
        'isRequired', attnotnull or (select typnotnull from pg_type where oid = atttypid),
        'default', case attgenerated when '' then coalesce(pg_get_expr(adbin, adrelid),
          (select pg_get_expr(typdefaultbin, 0) from pg_type where oid = atttypid)) end,
        'comment', col_description(attrelid, attnum),
        'next', (
          select case when has_sequence_privilege(seqrelid, 'select, usage')
            then coalesce(pg_sequence_last_value(seqrelid)::numeric + 1, seqstart) else 1 end::text
          from pg_sequence where seqincrement = 1 and seqrelid in (
            select objid from pg_depend where refobjid = attrelid and refobjsubid = attnum and deptype = 'i'
            union all select refobjid from pg_depend where classid = 'pg_attrdef'::regclass and objid = pg_attrdef.oid
              and pg_get_expr(adbin, adrelid) ~ '^nextval[(][^()]*[)]$') limit 1))
      from ${columnsSql} order by attnum)) as columns,
    to_json(array(
      select json_build_object('name', case when indisprimary then '' else i.relname end,
        'isUnique', indisunique, 'isPlain', true, 'parts', array(
          select json_build_object('column', attname, 'prefix', 0, 'isDescending', indoption[n] & 1 = 1)
          from generate_series(0, indnkeyatts - 1) n join pg_attribute on attrelid = c.oid and attnum = indkey[n] order by n))
      from ${indexesSql} and ${isPlainIndex} order by i.oid)) as indexes,
    to_json(array(
      select json_build_object('parent', json_build_object('schema', nspname, 'name', p.relname),
        ${keyFieldsSql})
      from pg_constraint k join pg_class p on p.oid = confrelid join pg_namespace s on s.oid = p.relnamespace
      where conrelid = c.oid and contype = 'f'
        and not exists (select from pg_constraint where oid = k.conparentid and conrelid = c.oid)
      order by k.oid)) as keys,
    to_json(array(
      select json_build_array(kind, name) from (
        select 'check', conname from pg_constraint where contype = 'c'
          and (conrelid = c.oid or contypid in (select atttypid from ${columnsSql}))
        union all select 'index', i.relname from ${indexesSql} and not (${isPlainIndex})
        union all select 'generated', attname from ${columnsSql} and attgenerated <> ''
        union all select 'default', attname from ${columnsSql} and attidentity <> '' and exists (
          select from pg_depend join pg_sequence on seqrelid = objid
          where refobjid = attrelid and refobjsubid = attnum and seqincrement <> 1)
        union all select 'collation', attname from ${columnsSql}
          and attcollation <> (select typcollation from pg_type where oid = atttypid)
        union all select 'identity', attname from ${columnsSql} and attidentity = 'a'
        union all select 'deferral', conname from pg_constraint
          where conrelid = c.oid and contype in ('p', 'u') and condeferrable
        union all select 'trigger', tgname from pg_trigger where tgrelid = c.oid and not tgisinternal
        union all select 'policy', polname from pg_policy where polrelid = c.oid
        union all select 'partitioning', '' where c.relkind = 'p'
      ) as part (kind, name))) as "leftOut"
  from rows from (json_to_recordset($1::json) as (id oid, "hasKey" boolean)) with ordinality as given (id, "hasKey", place)
  left join pg_class c on c.oid = id order by place`;

export async function readDefinitions(
  sql: Sql,
  tables: readonly { readonly id: number; readonly key: readonly string[] }[],
): Promise<readonly TableDefinition[]> {
  const given = tables.map(({ id, key }) => ({ id, hasKey: key.length > 0 }));
  using held = await sql.reserve();
  await held.unsafe(settingsSql).simple();
  const entries = await held.unsafe<Entry[]>(definitionsSql, [
    textParameter(sql, JSON.stringify(given)),
  ]);
  const types = await CatalogTypes.read(
    held,
    entries.flatMap((it) => it.columns),
  );
  await held`commit`;
  return entries.map(({ columns, leftOut, comment, ...rest }) => ({
    ...rest,
    family: postgresFamily,
    columns: columns.map((column) => definedColumn(column, types)),
    leftOut: [
      ...leftOut,
      ...columns.filter((it) =>
        it.default && !it.next && !it.default.startsWith("NULL::") &&
        !plainDefault(it)
      )
        .map(({ name }) => ["default", name] as const),
      ...[{ name: "", comment }, ...columns]
        .filter((it) => isUserComment(it.comment))
        .map(({ name }) => ["comment", name] as const),
    ],
  }));
}

function definedColumn(
  column: CatalogColumn,
  catalog: CatalogTypes,
): DefinedColumn {
  const [name, own, base] = catalog.column(column);
  const types = catalog.definitions([column]);
  return {
    ...{ name, shown: own, own, types, type: base ?? own },
    isLoose: types.some(({ kind }) => kind !== "domain"),
    isRequired: column.isRequired,
    next: column.next ?? undefined,
    default: plainDefault(column),
    nowDigits: nowDigitsOf(column),
  };
}

function nowDigitsOf(column: CatalogColumn): number | undefined {
  return nowDigitsIn(column.default ?? "", column.type === dateType);
}

function plainDefault(column: CatalogColumn): DefinedColumn["default"] {
  return defaultIn(column.default ?? "", column.type === dateType);
}
