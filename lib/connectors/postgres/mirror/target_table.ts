/** Describes a table of the target. The description has qualified names, quoted for SQL. */
import type postgres from "postgres";
import type { TableName } from "../../shared/contract/contract.ts";
import { lockTimeoutOf, type Queries, textParameter } from "../database.ts";
import { type ColumnWith, describeColumns } from "../table_columns.ts";
import { readoptionSql } from "./application_settings.ts";
import type { TableState } from "./table_state.ts";

export interface TargetTable {
  readonly id: number;
  readonly sqlName: string;
  readonly isPartitioned: boolean;
  /** True if the user may alter the table. */
  readonly isOwned: boolean;
  /** The table at the root of the tree, if this one is a partition. */
  readonly partitionOf: TableName | null;
  /** True if a foreign key points to the table, which forbids TRUNCATE. */
  readonly isReferenced: boolean;
  /** True if a write fires a trigger or a rule, such as the check of a foreign key. */
  readonly hasTriggers: boolean;
  /** The triggers that fire on a replica's writes, also in partitions. A parent comes first. */
  readonly replicaTriggers: readonly ReplicaTrigger[];
  /** True if an index or a generated column computes with the values of a row. */
  readonly hasExpressions: boolean;
  readonly columns: readonly TargetColumn[];
  /** Changes with the type of any column. */
  readonly typeSum: number;
  readonly uniqueKeys: readonly UniqueKey[];
}

export interface ReplicaTrigger {
  readonly name: string;
  /** The statements that disable it, and that enable it as it was. */
  readonly off: string;
  readonly on: string;
}

const columnFacts = [
  "name",
  "comment",
  "type",
  "plainType",
  "baseType",
  "labels",
  "isDomain",
  "isNotNull",
  "isLoose",
  "isGenerated",
  "isIdentity",
  "isAlwaysIdentity",
  "hasSequence",
] as const;

export type TargetColumn = ColumnWith<typeof columnFacts>;

export interface UniqueKey {
  /** The name of the index, and of its constraint. */
  readonly name: string;
  readonly isPrimary: boolean;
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

export function columnOf(
  { columns }: TargetTable,
  name: string,
): TargetColumn | undefined {
  return columns.find((each) => each.name === name);
}

/** Runs a query for which the server prints qualified names, and times as a source prints them. */
export async function readCatalog<T extends readonly object[]>(
  sql: Queries,
  query: postgres.PendingQuery<T>,
): Promise<T> {
  const [, , rows] = await sql.batch([
    lockTimeoutOf(sql),
    sql`select set_config('search_path', '', true), set_config('TimeZone', 'UTC', true),
      set_config('DateStyle', 'ISO', true), set_config('standard_conforming_strings', 'on', true),
      set_config('jit', 'off', true)`,
    query,
    // A function in a check or an index can need the path.
    sql`select set_config('search_path', null, true)`,
    sql.unsafe(readoptionSql, [], { simple: false }),
  ]);
  return rows;
}

/** The triggers that act on a user's writes. That of a deferrable unique key only does what any such key does. */
export const firesSql =
  "tgenabled = 'O' and tgfoid <> 'pg_catalog.unique_key_recheck'::regproc";

export const typeSumSql =
  "sum(hashtext(concat_ws(' ', attnum, atttypid, atttypmod)))";

/** A lateral subquery with the `TargetTable` of `wanted.name`. No part reads a whole catalog for each table. */
export const targetTableSql = `
  select c.oid::bigint::float8 as id, wanted.name as "sqlName", relkind = 'p' as "isPartitioned",
    pg_has_role(relowner, 'usage') as "isOwned",
    (
      select json_build_object('schema', nspname, 'name', root.relname)
      from pg_class root join pg_namespace n on n.oid = root.relnamespace
      where c.relispartition and root.oid = pg_partition_root(c.oid)
    ) as "partitionOf",
    (select bool_or(member in (select confrelid from pg_constraint)) from unnest(family) member) as "isReferenced",
    exists(select from pg_rewrite where ev_class = c.oid) or exists(
      select from pg_trigger where tgrelid = any(family) and ${firesSql}
    ) as "hasTriggers",
    to_json(array(
      select json_build_object(
        'name', tgname, 'off', format('alter table only %s disable trigger %I', tgrelid::regclass, tgname),
        'on', format('alter table only %s enable %s trigger %I',
          tgrelid::regclass, case tgenabled when 'A' then 'always' else 'replica' end, tgname))
      from pg_trigger where tgrelid = any(family) and tgenabled in ('A', 'R')
      order by (select count(*) from pg_partition_ancestors(tgrelid))
    )) as "replicaTriggers",
    exists(select from pg_index where indrelid = any(family) and num_nonnulls(indexprs, indpred) > 0) or
      exists(select from pg_attribute where attrelid = c.oid and attgenerated <> '') as "hasExpressions",
    ${describeColumns("c.oid", columnFacts)} as columns,
    (select ${typeSumSql} from pg_attribute where attrelid = c.oid and attnum > 0)::float8 as "typeSum",
    to_json(array(
      select json_build_object(
        'name', (select relname from pg_class where oid = indexrelid), 'isPrimary', indisprimary,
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
  from pg_class c, lateral (
    select array(select c.oid union select relid::oid from pg_partition_tree(c.oid)) as family offset 0
  ) members
  where c.oid = to_regclass(wanted.name) and relkind in ('r', 'p')`;

/** Undefined if there is no such table. */
export async function readTarget(
  sql: Queries,
  sqlName: string,
): Promise<TargetTable | undefined> {
  const [table] = await readCatalog(
    sql,
    sql.unsafe<TargetTable[]>(
      `select found.* from (select $1) wanted(name), lateral (${targetTableSql}) found`,
      [textParameter(sql, sqlName)],
    ),
  );
  return table;
}

/** The name for statements that must not touch the tables that inherit from this one. */
export function alone({ sqlName, isPartitioned }: TargetTable): string {
  return isPartitioned ? sqlName : `only ${sqlName}`;
}

export async function hasRows(
  sql: Queries,
  table: TargetTable,
): Promise<boolean> {
  const rows = await sql.unsafe(`select from ${alone(table)} limit 1`);
  return rows.length > 0;
}

/**
 * The triggers that a dump has brought, and that would fire on the mirror's writes. Their work arrives with the
 * source's rows, so each write disables them for its own transaction. Only the owner may do that.
 */
export function sourceTriggers(
  { replicaTriggers }: TargetTable,
  { triggers }: Pick<TableState, "triggers">,
): ReplicaTrigger[] {
  return replicaTriggers.filter(({ name }) => triggers.includes(name));
}
