/** Reads the table of a sink from the catalog, and compares it with the options. */
import { quote } from "../../../base/errors.ts";
import { unknownName } from "../../option.ts";
import { misfit, type Sql } from "./database.ts";
import type { SinkOptions } from "./definition.ts";

export interface Table {
  /** The name, quoted for SQL by the server. */
  readonly name: string;
  /** The columns that the sink writes. */
  readonly columns: readonly Column[];
  /** The unique key that `on_conflict` uses. Empty if it uses all of them. */
  readonly key: readonly string[];
  /** False if a repeated record cannot conflict with its first row. */
  readonly detectsRepeats: boolean;
}

export interface Column {
  readonly name: string;
  /** The type, quoted for SQL by the server. */
  readonly type: string;
  readonly hasDefault: boolean;
}

interface CatalogEntry {
  readonly name: string;
  readonly mayInsert: boolean;
  readonly columns: readonly Column[];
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
    columns: entry.columns.filter(({ name }) => written.includes(name)),
    key,
    detectsRepeats: keys.length > 0,
  };
}

function isSubset(some: readonly string[], all: readonly string[]): boolean {
  return some.every((name) => all.includes(name));
}

async function catalogEntry(
  sql: Sql,
  table: string,
): Promise<CatalogEntry | undefined> {
  const [entry] = await sql<CatalogEntry[]>`
    select c.oid::regclass::text as name,
      has_any_column_privilege(c.oid, 'insert') as "mayInsert",
      to_json(array(
        select json_build_object(
          'name', attname,
          'type', format_type(atttypid, atttypmod),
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
    where c.oid = to_regclass(${table}) and relkind in ('r', 'p', 'v', 'f')`;
  return entry;
}
