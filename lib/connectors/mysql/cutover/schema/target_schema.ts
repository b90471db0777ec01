/** Reads what the target has for the tables of a mirror. */
import type { TableName } from "../../../shared/contract/contract.ts";
import type { Queries } from "../../../postgres/database.ts";
import { readCatalog } from "../../../postgres/mirror/target_table.ts";
import {
  type ColumnWith,
  describeColumns,
} from "../../../postgres/table_columns.ts";

export interface TargetTable extends TableName {
  readonly id: string;
  /** The name as the server prints it. */
  readonly sql: string;
  /** True if the application has made the table. */
  readonly isAdopted: boolean;
  /** False if the table's stored state lacks `isRecent`. Its times without a zone can then be in UTC. */
  readonly isRecent: boolean;
  readonly comment: string | null;
  readonly columns: readonly TargetColumn[];
  /** `parts` has the server's SQL for each. */
  readonly indexes: readonly {
    name: string;
    isUnique: boolean;
    isConstraint: boolean;
    parts: string[];
  }[];
  /** `sql` is the name as the server prints it. */
  readonly keys: readonly { name: string; sql: string; definition: string }[];
  readonly checks: readonly { name: string; columns: string[] }[];
  readonly triggers: readonly string[];
}

const columnFacts = [
  "name",
  "sql",
  "number",
  "comment",
  "type",
  "isNotNull",
  "isIdentity",
  "isGenerated",
  "isUsed",
  "defaultSql",
] as const;

export type TargetColumn = ColumnWith<typeof columnFacts>;

/** A relation, or with the kind "f" a function or procedure. */
export interface TargetName extends TableName {
  readonly kind: string;
}

const schemaSql = `
  with given as (select * from json_to_recordset($1::text::json) as given (schema text, name text))
  select (select json_agg(t) from (
    select schema, name, c.oid::text as id, c.oid::regclass as sql,
      coalesce(state->>'isAdopted' = 'true', false) as "isAdopted",
      coalesce(state->>'isRecent' = 'true', false) as "isRecent", obj_description(c.oid, 'pg_class') as comment,
      ${describeColumns("c.oid", columnFacts)} as columns,
      array(select json_build_object('name', relname, 'isUnique', indisunique and indpred is null,
          'isConstraint', exists(select from pg_constraint where conrelid = c.oid and conindid = i.oid and contype = 'u'),
          'parts', array(
          select pg_get_indexdef(indexrelid, k + 1, true) || case indoption[k] & 1 when 1 then ' DESC' else '' end
          from generate_series(0, indnkeyatts - 1) k order by k))
        from pg_index join pg_class i on i.oid = indexrelid where indrelid = c.oid and indisvalid) as indexes,
      array(select json_build_object('name', conname, 'sql', quote_ident(conname), 'definition', pg_get_constraintdef(oid))
        from pg_constraint where conrelid = c.oid and contype = 'f') as keys,
      array(select json_build_object('name', conname, 'columns', array(
          select attname from pg_attribute where attrelid = c.oid and attnum = any(conkey)))
        from pg_constraint where conrelid = c.oid and contype = 'c') as checks,
      array(select tgname from pg_trigger where tgrelid = c.oid) as triggers
    from given join pg_class c on c.oid = to_regclass(format('%I.%I', schema, name))
    join conveyor.mirror_tables m on to_regclass(target) = c.oid left join conveyor.table_states s on s.id = m.id
  ) t) as tables, (select json_agg(t) from (
    select nspname as schema, name, kind from pg_namespace n, lateral (
      select relname as name, relkind::text as kind from pg_class where relnamespace = n.oid
      union select proname, 'f' from pg_proc where pronamespace = n.oid
    ) objects where nspname in (select schema from given)
  ) t) as names`;

export interface TargetSchema {
  readonly tables: readonly TargetTable[];
  /** All that the schemas of these tables have. */
  readonly names: readonly TargetName[];
}

export async function readTargetSchema(
  sql: Queries,
  tables: readonly TableName[],
): Promise<TargetSchema> {
  const query = sql.unsafe<TargetSchema[]>(schemaSql, [JSON.stringify(tables)]);
  const [row] = await readCatalog(sql, query);
  return { tables: row!.tables ?? [], names: row!.names ?? [] };
}
