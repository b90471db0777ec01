/** Names and describes a table of the target. The description has qualified names, quoted for SQL. */
import { targetName } from "../../../../mirror/options.ts";
import { mirrorStop, tableLabel } from "../../../../mirror/stops.ts";
import type { TableName } from "../../../contract.ts";
import { identifier } from "../../../sql/clauses.ts";
import type { Sql } from "../database.ts";

export interface TargetTable {
  readonly id: number;
  readonly sqlName: string;
  readonly isPartitioned: boolean;
  /** True if a foreign key points to the table, which forbids TRUNCATE. */
  readonly isReferenced: boolean;
  /** True if a write fires a trigger or a rule, such as the check of a foreign key. */
  readonly hasTriggers: boolean;
  readonly columns: readonly TargetColumn[];
  readonly uniqueKeys: readonly UniqueKey[];
}

export interface TargetColumn {
  readonly name: string;
  readonly type: string;
  /** The type without its domains and sizes. A cast to a size would cut a value without an error. */
  readonly plainType: string;
  readonly isDomain: boolean;
  readonly isGenerated: boolean;
  readonly isIdentity: boolean;
  readonly isAlwaysIdentity: boolean;
}

export interface UniqueKey {
  /** The name of the constraint, if this is the primary key. */
  readonly primaryName: string | null;
  /** True if ON CONFLICT can use the index. */
  readonly findsRows: boolean;
  readonly parts: readonly {
    /** Null for an expression. */
    readonly column: string | null;
    readonly sql: string;
    /** The schema of the operator `=`. */
    readonly schema: string;
  }[];
}

export const defaultTemplate = "{{schema}}.{{table}}";
/** The server cuts longer names without an error. */
const nameBytesMax = 63;

/** The target of a source's table. The first dot of the template ends the schema. */
export function targetOf(template: string, source: TableName): TableName {
  const [schema, ...rest] = (template || defaultTemplate).split(".");
  const target = {
    schema: targetName(schema!, source),
    name: targetName(rest.join("."), source),
  };
  const isTooLong = [target.schema, target.name].some((name) =>
    new TextEncoder().encode(name).length > nameBytesMax
  );
  if (!isTooLong && target.schema !== "conveyor") return target;
  throw mirrorStop(
    `Cannot mirror table ${tableLabel(source)} to ${tableLabel(target)}: ${
      isTooLong
        ? `a name has more than ${nameBytesMax} bytes`
        : 'the schema "conveyor" holds the state of mirrors'
    }. Change the option "table", or leave the table out at the source`,
  );
}

export function sqlNameOf({ schema, name }: TableName): string {
  return `${identifier(schema)}.${identifier(name)}`;
}

/** The unique key that has exactly these columns. */
export function keyIndexOf(
  { uniqueKeys }: TargetTable,
  key: readonly string[],
): UniqueKey | undefined {
  return uniqueKeys.find(({ findsRows, parts }) =>
    findsRows && parts.length === key.length &&
    key.every((name) => parts.some(({ column }) => column === name))
  );
}

/** Undefined if there is no such table. */
export async function readTarget(
  sql: Sql,
  sqlName: string,
): Promise<TargetTable | undefined> {
  const [, [table]] = await sql.batch([
    sql`select set_config('search_path', '', true)`,
    sql<TargetTable[]>`
      with family(member) as (
        select to_regclass(${sqlName}) union select relid from pg_partition_tree(to_regclass(${sqlName}))
      )
      select c.oid::bigint::float8 as id, relkind = 'p' as "isPartitioned",
        exists(select from pg_constraint, family where confrelid = member) as "isReferenced",
        relhasrules or exists(
          select from pg_trigger, family where tgrelid = member and tgenabled = 'O'
        ) as "hasTriggers",
        to_json(array(
          select json_build_object(
            'name', attname, 'type', format_type(atttypid, atttypmod),
            'plainType', format_type(plain, -1), 'isDomain', plain <> atttypid,
            'isGenerated', attgenerated <> '', 'isIdentity', attidentity <> '',
            'isAlwaysIdentity', attidentity = 'a')
          from pg_attribute, lateral (
            with recursive bases(plain, depth) as (
              select atttypid, 0
              union all select typbasetype, depth + 1 from bases, pg_type t
              where t.oid = plain and typtype = 'd'
            ) select plain from bases order by depth desc limit 1
          ) base
          where attrelid = c.oid and attnum > 0 and not attisdropped order by attnum
        )) as columns,
        to_json(array(
          select json_build_object(
            'primaryName', (
              select conname from pg_constraint where conindid = indexrelid and contype = 'p'),
            'findsRows', indisvalid and indimmediate and indpred is null,
            'parts', array(
              select json_build_object(
                'column', attname, 'sql', pg_get_indexdef(indexrelid, k + 1, false),
                'schema', opcnamespace::regnamespace::text)
              from generate_series(0, indnkeyatts - 1) k
              join pg_opclass o on o.oid = indclass[k]
              left join pg_attribute on attrelid = indrelid and attnum = indkey[k]
              order by k))
          from pg_index where indrelid = c.oid and indisunique order by indisprimary desc
        )) as "uniqueKeys"
      from pg_class c where c.oid = to_regclass(${sqlName}) and relkind in ('r', 'p')`,
  ]);
  return table && { ...table, sqlName };
}

/** The name for statements that must not touch the tables that inherit from this one. */
export function alone({ sqlName, isPartitioned }: TargetTable): string {
  return isPartitioned ? sqlName : `only ${sqlName}`;
}

export async function hasRows(sql: Sql, table: TargetTable): Promise<boolean> {
  const rows = await sql.unsafe(`select from ${alone(table)} limit 1`);
  return rows.length > 0;
}
