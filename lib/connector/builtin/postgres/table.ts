/** Reads the table of a sink from the catalog, and compares it with the options. */
import { quote } from "../../../base/errors.ts";
import { payloadJson, type RecordField } from "../../../data/field.ts";
import { unknownName } from "../../option.ts";
import {
  days,
  decimals,
  float32,
  float64,
  type Precision,
  seconds,
} from "../../parts/precision.ts";
import { hidesDeletes } from "../../parts/removals.ts";
import { misfit, type Sql, textParameter } from "./database.ts";
import type { SinkOptions } from "./definition.ts";

export interface Table {
  /** The name, quoted for SQL by the server. */
  readonly name: string;
  /** Changes with the columns and the unique keys. */
  readonly version: string;
  readonly onConflict: SinkOptions["on_conflict"];
  /** The columns that the sink writes. */
  readonly columns: readonly Column[];
  /** The columns that are NOT NULL and have no default, if the user may read and insert them. */
  readonly requiredColumns: readonly CatalogColumn[];
  /** The unique key that `on_conflict` uses. Empty if it uses all of them. */
  readonly key: readonly string[];
  readonly keyColumns: readonly Column[];
  /** True if the key is NULLS NOT DISTINCT. */
  readonly keyMatchesNulls: boolean;
  /** The column that the option `version` names. */
  readonly versionColumn: Column | undefined;
  /** True without the option `columns`. */
  readonly matchesByName: boolean;
  readonly unknownFields: SinkOptions["unknown_fields"];
  /** True if the columns take the new row of a change, and nothing that would show a delete. */
  readonly hidesDeletes: boolean;
  /** False if a repeated record cannot conflict with its first row, or only if it has an id. */
  readonly detectsRepeats: boolean;
}

export interface Column extends CatalogColumn {
  readonly index: number;
  /** The part of the record that the option `columns` names. */
  readonly field: RecordField | undefined;
  /** The path of the value, if it is in the JSON of the payload. */
  readonly jsonPath: readonly string[] | undefined;
  /**
   * How the server gets a value: it casts plain `text` or `json`, or it reads the value as a `member`
   * of a JSON object. The last is the slowest, and works for all types.
   */
  readonly input: "text" | "json" | "member";
  /** True if the type takes each way to write a JSON number or document. */
  readonly keepsSpelling: boolean;
  /** True if the type has no value for an empty text, such as an empty cell of CSV. */
  readonly emptyIsNull: boolean;
  /** True for a time without a time zone. */
  readonly dropsOffset: boolean;
  readonly precision: Precision;
  /** True if a key without this value can still find its row, by a default or a trigger. */
  readonly hasFixedDefault: boolean;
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
}

/** For these types, a cast from text gives the same value as a literal. */
const castTypes =
  /^(boolean|smallint|integer|bigint|real|double precision|numeric|text|character varying|bpchar|bytea|uuid|inet|date|time(stamp)? with(out)? time zone)$/;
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
  )::text`;

interface CatalogEntry {
  readonly name: string;
  readonly version: string;
  readonly mayInsert: boolean;
  readonly columns: readonly CatalogColumn[];
  /** The primary key is first. A plain key has no condition and no expression. */
  readonly keys: readonly {
    columns: string[];
    isPlain: boolean;
    matchesNulls: boolean;
  }[];
}

/** Throws FailedPrecondition if no record could be written with these options. */
export async function readTable(
  sql: Sql,
  options: SinkOptions,
): Promise<Table> {
  const refuse = (reason: string): Error =>
    misfit(`Cannot write to table ${quote(options.table)}: ${reason}`);
  const entry = await catalogEntry(sql, options.table);
  if (!entry) throw refuse("it does not exist");
  if (!entry.mayInsert) throw refuse("the user lacks the INSERT privilege");

  const writable = entry.columns.map(({ name }) => name);
  const written = [...options.columns?.keys() ?? writable];
  const { key: wanted, version } = options;
  for (
    const name of [...written, ...wanted ?? [], ...version ? [version] : []]
  ) {
    if (writable.includes(name)) continue;
    throw refuse(
      `${quote(name)} ${unknownName("a writable column", name, writable)}`,
    );
  }
  const keys = entry.keys.filter(({ columns }) => isSubset(columns, written));
  // Records may have no ids, so a key on other columns comes first.
  const ids = entry.columns.filter((each) =>
    each.isAlwaysIdentity && !options.columns
  ).map(({ name }) => name);
  const dataKeys = keys.filter(({ columns }) =>
    !columns.some((name) => ids.includes(name))
  );
  const key = wanted || options.on_conflict === "update"
    ? [...dataKeys, ...keys].find(({ columns, isPlain }) =>
      isPlain &&
      (!wanted || isSubset(columns, wanted) && isSubset(wanted, columns))
    )
    : { columns: [] as string[], matchesNulls: false };
  if (!key) {
    const which = wanted ? ` (${wanted.join(", ")})` : "";
    throw refuse(
      `on_conflict: ${options.on_conflict} needs a unique key${which} among the columns that the stage writes`,
    );
  }
  if (
    version && (!written.includes(version) || key.columns.includes(version))
  ) {
    throw refuse(
      `version must be a column that the stage writes and that is not in the key, found ${
        quote(version)
      }`,
    );
  }
  const columns = entry.columns.filter(({ name }) => written.includes(name))
    .map((column, index) => columnOf(column, index, options));
  return {
    name: entry.name,
    version: entry.version,
    onConflict: options.on_conflict,
    columns,
    requiredColumns: entry.columns.filter((each) =>
      each.isNotNull && !each.hasDefault && each.mayCopy
    ),
    key: key.columns,
    keyColumns: columns.filter(({ name }) => key.columns.includes(name)),
    keyMatchesNulls: key.matchesNulls,
    versionColumn: columns.find(({ name }) => name === version),
    matchesByName: !options.columns,
    unknownFields: options.unknown_fields,
    hidesDeletes: hidesDeletes(columns.map(({ field }) => field)),
    detectsRepeats: dataKeys.length > 0,
  };
}

function columnOf(
  column: CatalogColumn,
  index: number,
  options: SinkOptions,
): Column {
  const { name, bareType, isEnum, category, output } = column;
  const field = options.columns?.get(name);
  const isCast = isEnum || castTypes.test(bareType);
  return {
    index,
    field,
    jsonPath: !field ? [name] : field === payloadJson ? [] : field.jsonPath,
    input: isCast ? "text" : bareType === "jsonb" ? "json" : "member",
    keepsSpelling: spellingOutputs.test(output),
    emptyIsNull: neverEmptyOutputs.test(output) ||
      neverEmptyCategories.includes(category) && !column.hasEmptyLabel,
    dropsOffset: output === "timestamp_out" || output === "time_out",
    precision: precisionOf(column.baseType),
    hasFixedDefault: hasFixedDefault(column),
    ...column,
  };
}

const exact: Precision = { exactBytes: 2 ** 30 - 1, rounds: () => false };

function precisionOf(type: string): Precision {
  const scale = /^numeric\(\d+,(-?\d+)\)$/.exec(type)?.[1];
  if (scale) return decimals(Number(scale));
  const [, time, digits = 6] =
    /^(time|timestamp)(?:\((\d)\))? with(?:out)? time zone$/.exec(type) ?? [];
  const plain = time === "time" ? '"13:45:00"' : '"2026-01-31 13:45:00"';
  if (time) return seconds(Number(digits), plain.length);
  if (type === "double precision") return float64;
  return type === "real" ? float32 : type === "date" ? days : exact;
}

function hasFixedDefault(column: CatalogColumn): boolean {
  const { defaultSql, output } = column;
  // If the trigger sets no value, the server refuses the row.
  if (!column.hasDefault) return column.hasTrigger && column.isNotNull;
  if (defaultSql === null || column.hasVolatileDefault) return false;
  return !clockSql.test(defaultSql) || roundingSql.test(defaultSql) ||
    output === "date_out";
}

function isSubset(some: readonly string[], all: readonly string[]): boolean {
  return some.every((name) => all.includes(name));
}

async function catalogEntry(
  sql: Sql,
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
          'baseType', case t.typtype when 'd' then format_type(t.typbasetype, t.typtypmod)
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
          'isAlwaysIdentity', attidentity = 'a')
        from pg_attribute join pg_type t on t.oid = atttypid
          left join pg_type base on base.oid = t.typbasetype
          left join pg_type e on e.oid = coalesce(base.typelem, t.typelem) and t.typcategory = 'A'
        where attrelid = c.oid and attnum > 0 and attgenerated = ''
          and (attidentity <> 'a' or has_column_privilege(c.oid, attnum, 'insert'))
        order by attnum
      )) as columns,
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
  return (await sql.unsafe<CatalogEntry[]>(query, [textParameter(sql, table)]))[
    0
  ];
}
