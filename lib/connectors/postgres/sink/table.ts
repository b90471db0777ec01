/** Reads the table of a sink from the catalog. */
import {
  type DataType,
  entryFor,
} from "../../shared/column_types/data_type.ts";
import { typeNamed } from "../../shared/column_types/postgres_types.ts";
import {
  days,
  decimals,
  elements,
  exact,
  float32,
  float64,
  type Precision,
  seconds,
} from "../../shared/sql/precision.ts";
import type { Rows as AnyRows } from "../../shared/sql/rows.ts";
import {
  type Catalog,
  type StoredColumn,
  tableMisfit,
} from "../../shared/sql/table.ts";
import {
  canWiden,
  chosenIn,
  madeComment,
  marksTypedTable,
} from "./column_types.ts";
import { lockTimeoutOf, type Sql, textParameter } from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { type ColumnWith, describeColumns } from "../table_columns.ts";

export type Rows = AnyRows<PostgresColumn>;
export type Table = Rows["table"];
export type Column = Table["columns"][number];

export interface PostgresColumn extends StoredColumn, CatalogColumn {
  /**
   * How the server gets a value: it casts plain `text` or `json`, or it reads the value as a `member`
   * of a JSON object. The last is the slowest, and works for all types.
   */
  readonly input: "text" | "json" | "member";
  /** True with the privileges SELECT and INSERT. */
  readonly mayCopy: boolean;
}

const columnFacts = [
  "name",
  "comment",
  "type",
  "bareType",
  "valueType",
  "isEnum",
  "isArray",
  "isText",
  "isTime",
  "output",
  "category",
  "hasEmptyLabel",
  "isNotNull",
  "isGenerated",
  "isIdentity",
  "isAlwaysIdentity",
  "hasDefault",
  "defaultSql",
  "hasVolatileDefault",
  "sequence",
  "maySelect",
  "mayInsert",
] as const;

type CatalogColumn = ColumnWith<typeof columnFacts> & TableFacts;

/** Each column has these facts of its table. */
interface TableFacts {
  /** True if the table has a BEFORE INSERT trigger for each row. */
  readonly hasTrigger: boolean;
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
/** An interval such as `interval day`, which reads 5 as five days. */
const oneUnit = /^interval \w+(\(\d\))?(\[\])?$/;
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
  readonly columns: readonly ColumnWith<typeof columnFacts>[];
  readonly facts: TableFacts;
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
  const { facts, ...catalog } = entry;
  const columns = entry.columns
    .filter((it) => !it.isGenerated && (!it.isAlwaysIdentity || it.mayInsert))
    .map((each) => columnOf({ ...each, ...facts }, options));
  const isTyped = columns.some(({ comment }) => marksTypedTable(comment));
  return { ...catalog, columns, isTyped };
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
  const mayCopy = column.maySelect && column.mayInsert;
  const needsUnit = output === "interval_out" &&
    !oneUnit.test(column.valueType);
  return {
    input: isCast ? "text" : /^jsonb?$/.test(bareType) ? "json" : "member",
    keepsSpelling: spellingOutputs.test(output),
    emptyIsNull: isNeverEmpty && !madeFor,
    isBytes: output === "byteaout",
    dropsOffset: output === "timestamp_out" || output === "time_out",
    precision: precisionOf(typeNamed(column.valueType)),
    chosen,
    madeFor,
    hasFixedDefault: hasFixedDefault(column),
    isRequired: column.isNotNull && !column.hasDefault && mayCopy,
    mayCopy,
    ...column,
    ...needsUnit && { needsUnit, isTime: true },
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
      ${describeColumns("c.oid", columnFacts)} as columns,
      json_build_object(
        'hasTrigger', exists(select from pg_trigger where tgrelid = c.oid and tgtype & 7 = 7),
        'takesCopy', relkind in ('r', 'p') and not relhasrules and not relrowsecurity,
        'showsOrder', exists(
            select from pg_trigger
            where tgrelid in (select c.oid union select relid from pg_partition_tree(c.oid))
              and (not tgisinternal or tgconstrrelid in (0, c.oid, pg_partition_root(c.oid))))
          or exists(
            select from pg_attribute
            where attrelid = c.oid and attidentity <> '' and not has_column_privilege(c.oid, attnum, 'insert'))
      ) as facts,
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
