/** Reads the table of a sink from the catalog. */
import { type DataType, entryFor } from "../../../table/data_type.ts";
import { typeNamed } from "../../../table/postgres_types.ts";
import {
  days,
  decimals,
  elements,
  exact,
  float32,
  float64,
  type Precision,
  seconds,
} from "../../../sql/precision.ts";
import type { Rows as AnyRows } from "../../../sql/rows.ts";
import {
  type Catalog,
  type StoredColumn,
  tableMisfit,
} from "../../../sql/table.ts";
import {
  canWiden,
  chosenIn,
  madeComment,
  marksTypedTable,
} from "./column_types.ts";
import { lockTimeoutOf, type Sql, textParameter } from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { type ColumnSequence, sequenceSql } from "./sequences.ts";

export type Rows = AnyRows<PostgresColumn>;
export type Table = Rows["table"];
export type Column = Table["columns"][number];

export interface PostgresColumn extends StoredColumn, CatalogColumn {
  /**
   * How the server gets a value: it casts plain `text` or `json`, or it reads the value as a `member`
   * of a JSON object. The last is the slowest, and works for all types.
   */
  readonly input: "text" | "json" | "member";
}

interface CatalogColumn {
  readonly name: string;
  /** The type with and without its length or precision, quoted for SQL by the server. */
  readonly type: string;
  readonly bareType: string;
  /** The same as `type`, but for a domain the type behind it. */
  readonly baseType: string;
  readonly isEnum: boolean;
  readonly isArray: boolean;
  /** These two also hold for domains and arrays of such types. */
  readonly isText: boolean;
  readonly isTime: boolean;
  /** The function that prints the type or its elements. A domain has that of its base type. */
  readonly output: string;
  /** The letter of `pg_type.typcategory`. */
  readonly category: string;
  readonly hasEmptyLabel: boolean;
  readonly hasDefault: boolean;
  readonly defaultSql: string | null;
  readonly isNotNull: boolean;
  /** True if the default calls a function such as `nextval` or `random`. */
  readonly hasVolatileDefault: boolean;
  /** True if the table has a BEFORE INSERT trigger for each row. */
  readonly hasTrigger: boolean;
  /** True with the privileges SELECT and INSERT. */
  readonly mayCopy: boolean;
  readonly isIdentity: boolean;
  readonly isAlwaysIdentity: boolean;
  readonly sequence: ColumnSequence | null;
  readonly comment: string | null;
  /** True if COPY does the same as INSERT: for a table without rules and row security. */
  readonly takesCopy: boolean;
  /** True if the table has a trigger, a deferrable key, a foreign key to itself, or a counter that the user cannot set. */
  readonly showsOrder: boolean;
}

const clock = '"13:45:00"', moment = '"2026-01-31 13:45:00"';
const shortestTimes = {
  clock,
  zonedClock: clock,
  local: moment,
  instant: moment,
};
const spellingOutputs = /^(float[48]out|numeric_out|jsonb?_out)$/;
/** Arrays, booleans, rows, times, enums, shapes, addresses, numbers, ranges and intervals. */
const neverEmptyCategories = "ABCDEGINRT";
const neverEmptyOutputs = /^(uuid|macaddr8?|pg_lsn)_out$/;
const clockSql = /now\(\)|_timestamp\(\)|CURRENT_TIME|LOCALTIME/;
const roundingSql = /date_(trunc|bin)\(|::date\b/;

/** The version of the table that `$1` names. It costs the server much less than the description. */
export const versionSql = `
  array(
    select (attrelid, attname, atttypid, atttypmod, atthasdef, attnotnull, attidentity, attgenerated)
    from pg_attribute where attrelid = to_regclass($1) and attnum > 0 order by attnum
  )::text || array(
    select (indexrelid, indisvalid, indisprimary)
    from pg_index where indrelid = to_regclass($1) and indisunique order by indexrelid
  )::text || array(select relhasrules from pg_class where oid = to_regclass($1))::text
  || array(select oid from pg_trigger where tgrelid = to_regclass($1) order by oid)::text`;

interface CatalogEntry extends Omit<Catalog, "columns" | "isTyped"> {
  readonly mayInsert: boolean;
  readonly columns: readonly CatalogColumn[];
}

/** Undefined if the table does not exist. */
export async function readCatalog(
  sql: Pick<Sql, "unsafe" | "typed" | "batch">,
  options: SinkOptions,
): Promise<Catalog<PostgresColumn> | undefined> {
  const entry = await catalogEntry(sql, options.table);
  if (!entry) return undefined;
  if (!entry.mayInsert) {
    throw tableMisfit(options, "the user lacks the INSERT privilege");
  }
  const columns = entry.columns.map((each) => columnOf(each, options));
  const isTyped = columns.some(({ comment }) => marksTypedTable(comment));
  return { ...entry, columns, isTyped };
}

function columnOf(
  column: CatalogColumn,
  { create }: SinkOptions,
): PostgresColumn {
  const { type, bareType, isEnum, category, output } = column;
  const isCast = isEnum || castsAsLiteral(typeNamed(bareType));
  const own = typeNamed(type);
  const madeFor = create && column.comment === madeComment && canWiden(own)
    ? own.kind
    : undefined;
  const isNeverEmpty = neverEmptyOutputs.test(output) ||
    neverEmptyCategories.includes(category) && !column.hasEmptyLabel;
  const chosen = chosenIn(column.comment, type);
  return {
    input: isCast ? "text" : /^jsonb?$/.test(bareType) ? "json" : "member",
    keepsSpelling: spellingOutputs.test(output),
    emptyIsNull: isNeverEmpty && !madeFor,
    isBytes: output === "byteaout",
    dropsOffset: output === "timestamp_out" || output === "time_out",
    precision: precisionOf(typeNamed(column.baseType)),
    chosen,
    madeFor,
    hasFixedDefault: hasFixedDefault(column),
    isRequired: column.isNotNull && !column.hasDefault && column.mayCopy,
    ...column,
    ...chosen && {
      isTime: false,
      keepsSpelling: !column.isText,
      emptyIsNull: false,
      precision: exact,
    },
  };
}

/** True if a cast from text gives the same value as a literal. */
function castsAsLiteral(type: DataType): boolean {
  return type.kind === "other"
    ? type.name === "bpchar" || type.name === "inet"
    : type.kind !== "json" && type.kind !== "list";
}

function precisionOf(type: DataType): Precision {
  if (type.kind === "list") {
    const element = precisionOf(type.item);
    return element === exact ? exact : elements(element);
  }
  if (type.kind === "decimal") return decimals(type.scale);
  const plainBytes = entryFor(shortestTimes, type)?.length;
  if (plainBytes && "digits" in type) return seconds(type.digits, plainBytes);
  return entryFor({ float: float32, double: float64, date: days }, type) ??
    exact;
}

function hasFixedDefault(column: CatalogColumn): boolean {
  const { defaultSql, output } = column;
  // If the trigger sets no value, the server refuses the row.
  if (!column.hasDefault) return column.hasTrigger && column.isNotNull;
  if (defaultSql === null || column.hasVolatileDefault) return false;
  return !clockSql.test(defaultSql) || roundingSql.test(defaultSql) ||
    output === "date_out";
}

async function catalogEntry(
  sql: Pick<Sql, "unsafe" | "typed" | "batch">,
  table: string,
): Promise<CatalogEntry | undefined> {
  const query = `
    select c.oid::regclass::text as name, ${versionSql} as version,
      has_any_column_privilege(c.oid, 'insert') as "mayInsert",
      to_json(array(
        select json_build_object(
          'name', attname,
          'type', format_type(atttypid, atttypmod),
          'bareType', format_type(atttypid, -1),
          'baseType', case when e.typtype = 'd' then format_type(e.typbasetype, e.typtypmod) || '[]'
            when t.typtype = 'd' then format_type(t.typbasetype, t.typtypmod)
            else format_type(atttypid, atttypmod) end,
          'isEnum', t.typtype = 'e',
          'isArray', t.typcategory = 'A',
          'isText', coalesce(e.typcategory, t.typcategory) = 'S',
          'isTime', coalesce(e.typcategory, t.typcategory) = 'D',
          'output', coalesce(e.typoutput, t.typoutput)::text,
          'category', t.typcategory,
          'hasEmptyLabel', exists(
            select from pg_enum where enumtypid in (t.oid, t.typbasetype) and enumlabel = ''),
          'hasDefault', atthasdef or attidentity <> '' or t.typtype = 'd' or relkind = 'v',
          'defaultSql', (
            select pg_get_expr(adbin, adrelid) from pg_attrdef where adrelid = c.oid and adnum = attnum),
          'isNotNull', attnotnull,
          'hasVolatileDefault', exists(
            select from pg_attrdef, regexp_matches(adbin::text, ':funcid ([0-9]+)', 'g') called, pg_proc p
            where adrelid = c.oid and adnum = attnum and p.oid = called[1]::oid and provolatile = 'v'),
          'hasTrigger', exists(select from pg_trigger where tgrelid = c.oid and tgtype & 7 = 7),
          'mayCopy', has_column_privilege(c.oid, attnum, 'select')
            and has_column_privilege(c.oid, attnum, 'insert'),
          'isIdentity', attidentity <> '',
          'isAlwaysIdentity', attidentity = 'a',
          'sequence', ${sequenceSql},
          'takesCopy', relkind in ('r', 'p') and not relhasrules and not relrowsecurity,
          'showsOrder', exists(
              select from pg_trigger
              where tgrelid in (select c.oid union select relid from pg_partition_tree(c.oid))
                and (not tgisinternal or tgconstrrelid in (0, c.oid, pg_partition_root(c.oid))))
            or exists(
              select from pg_attribute a
              where attrelid = c.oid and attidentity <> '' and not has_column_privilege(c.oid, a.attnum, 'insert')),
          'comment', col_description(c.oid, attnum))
        from pg_attribute join pg_type t on t.oid = atttypid
          left join pg_type base on base.oid = t.typbasetype
          left join pg_type e on e.oid = coalesce(base.typelem, t.typelem) and t.typcategory = 'A'
        where attrelid = c.oid and attnum > 0 and attgenerated = ''
          and (attidentity <> 'a' or has_column_privilege(c.oid, attnum, 'insert'))
        order by attnum
      )) as columns,
      to_json(array(select attname from pg_attribute where attrelid = c.oid and attnum > 0)) as names,
      to_json(array(
        select json_build_object(
          'isPlain', indpred is null and indexprs is null,
          'matchesNulls', to_jsonb(pg_index) @> '{"indnullsnotdistinct": true}',
          'columns', array(
            select attname from pg_attribute
            where attrelid = c.oid and attnum = any(indkey[0:indnkeyatts - 1])))
        from pg_index
        where indrelid = c.oid and indisunique and indisvalid and indimmediate
        order by indisprimary desc, indexrelid
      )) as keys
    from pg_class c
    where c.oid = to_regclass($1) and relkind in ('r', 'p', 'v', 'f')`;
  const [, entries] = await sql.batch([
    lockTimeoutOf(sql),
    sql.unsafe<CatalogEntry[]>(query, [textParameter(sql, table)]),
  ]);
  return entries[0];
}
