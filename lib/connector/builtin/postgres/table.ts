/** Reads the table of a sink from the catalog, and compares it with the options. */
import { quote } from "../../../base/errors.ts";
import { payloadJson, type RecordField } from "../../../data/field.ts";
import { unknownName } from "../../option.ts";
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
  /** The unique key that `on_conflict` uses. Empty if it uses all of them. */
  readonly key: readonly string[];
  /** False if a repeated record cannot conflict with its first row. */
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
}

interface CatalogColumn {
  readonly name: string;
  /** The type with and without its length or precision, quoted for SQL by the server. */
  readonly type: string;
  readonly bareType: string;
  readonly isEnum: boolean;
  readonly isArray: boolean;
  readonly hasDefault: boolean;
}

/** For these types, a cast from text gives the same value as a literal. */
const castTypes =
  /^(boolean|smallint|integer|bigint|real|double precision|numeric|text|character varying|bpchar|bytea|uuid|inet|date|time(stamp)? with(out)? time zone)$/;
const spellingTypes = /^(real|double precision|numeric|jsonb?)(\[\])?$/;

/** The version of the table that `$1` names. It costs the server much less than the description. */
export const versionSql = `
  array(
    select (attrelid, attname, atttypid, atttypmod, atthasdef, attidentity, attgenerated)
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
  readonly keys: readonly { columns: string[]; isPlain: boolean }[];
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
  for (const name of [...written, ...options.key ?? []]) {
    if (writable.includes(name)) continue;
    throw refuse(
      `${quote(name)} ${unknownName("a writable column", name, writable)}`,
    );
  }
  const keys = entry.keys.filter(({ columns }) => isSubset(columns, written));
  const wanted = options.key;
  const key = wanted || options.on_conflict === "update"
    ? keys.find(({ columns, isPlain }) =>
      isPlain &&
      (!wanted || isSubset(columns, wanted) && isSubset(wanted, columns))
    )?.columns
    : [];
  if (!key) {
    const which = wanted ? ` (${wanted.join(", ")})` : "";
    throw refuse(
      `on_conflict: ${options.on_conflict} needs a unique key${which} among the columns that the stage writes`,
    );
  }
  return {
    name: entry.name,
    version: entry.version,
    onConflict: options.on_conflict,
    columns: entry.columns.filter(({ name }) => written.includes(name))
      .map((column, index) => columnOf(column, index, options)),
    key,
    detectsRepeats: keys.length > 0,
  };
}

function columnOf(
  column: CatalogColumn,
  index: number,
  options: SinkOptions,
): Column {
  const { name, bareType, isEnum } = column;
  const field = options.columns?.get(name);
  const isCast = isEnum || castTypes.test(bareType);
  return {
    index,
    field,
    jsonPath: !field ? [name] : field === payloadJson ? [] : field.jsonPath,
    input: isCast ? "text" : bareType === "jsonb" ? "json" : "member",
    keepsSpelling: spellingTypes.test(bareType),
    ...column,
  };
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
          'isEnum', typtype = 'e',
          'isArray', typcategory = 'A',
          'hasDefault', atthasdef or attidentity <> '' or typtype = 'd' or relkind = 'v')
        from pg_attribute join pg_type t on t.oid = atttypid
        where attrelid = c.oid and attnum > 0 and attgenerated = '' and attidentity <> 'a'
        order by attnum
      )) as columns,
      to_json(array(
        select json_build_object(
          'isPlain', indpred is null and indexprs is null,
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
