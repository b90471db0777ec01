/** Describes the published tables as the stream sends them. It locks no table of the source's own publication. */
import { quote } from "../../../../base/errors.ts";
import { type Sql, textParameter } from "../database.ts";
import type { SourceOptions } from "../definition.ts";
import { needsKey } from "../source_tables.ts";
import { matcherOf } from "../table_patterns.ts";
import { sumOf, type TableMarks } from "./copy_state.ts";

/** A table of a publication. */
export interface Published {
  readonly id: number;
  /** Changes if the table leaves the publication and comes back. */
  readonly entry?: number | null;
  /** The columns and the condition for rows, if the publication has them. */
  readonly names?: readonly string[] | null;
  readonly filter?: string | null;
  readonly sendsGenerated?: boolean;
}

export interface CatalogTable extends Published, Omit<TableMarks, "labels"> {
  readonly schema: string;
  readonly name: string;
  /** Follows FROM in a query. */
  readonly from: string;
  readonly columns: readonly CatalogColumn[];
  /** The replica identity, or else the primary key. */
  readonly key: readonly string[];
  /** The quoted schemas of the operators that order the key. */
  readonly keySchemas: readonly string[];
  readonly serials: readonly string[];
  readonly partitions: readonly Partition[];
  /** By the server's statistics. Zero if there are none. */
  readonly rows: number;
  readonly isReadable: boolean;
}

interface Partition {
  readonly id: number;
  readonly file: number;
  readonly from: string;
  readonly rows: number;
}

export interface CatalogColumn {
  readonly name: string;
  readonly type: number;
  readonly modifier: number;
  readonly typeName: string;
  /** Tells a column from a dropped one with its name. */
  readonly number: number;
}

/** A publication of the user can have filters and whole schemas. Its view can wait for a lock. */
export async function publishedTables(
  sql: Sql,
  publication: string,
  isOwn: boolean,
): Promise<readonly Published[]> {
  const name = textParameter(sql, publication);
  return isOwn
    ? await sql<Published[]>`
      select prrelid::bigint::float8 as id, r.oid::bigint::float8 as entry,
        to_jsonb(p) ->> 'pubgencols' = 's' as "sendsGenerated"
      from pg_publication p join pg_publication_rel r on prpubid = p.oid where pubname = ${name}`
    : await sql<Published[]>`
      select c.oid::bigint::float8 as id, r.oid::bigint::float8 as entry,
        to_jsonb(t) -> 'attnames' as names, to_jsonb(t) ->> 'rowfilter' as filter,
        to_jsonb(p) ? 'pubgencols' as "sendsGenerated"
      from pg_publication_tables t join pg_publication p using (pubname)
      join pg_namespace n on nspname = schemaname
      join pg_class c on relnamespace = n.oid and relname = tablename
      left join pg_publication_rel r on prpubid = p.oid and prrelid = c.oid
      where pubname = ${name}`;
}

/** The tables in the order of their names, without the columns that the options leave out. */
export async function catalogTables(
  sql: Sql,
  options: SourceOptions,
  published: readonly Published[],
): Promise<readonly CatalogTable[]> {
  const rows = await sql<CatalogTable[]>`
    select p.id::bigint::float8 as id, nspname as schema, relname as name,
      format('%s%I.%I', case relkind when 'r' then 'only ' end, nspname, relname) as "from",
      relfilenode::bigint::float8 as file, greatest(reltuples, 0)::float8 as rows,
      a.columns, a.altered, a.serials, coalesce(k.key, '[]') as key, coalesce(k.schemas, '[]') as "keySchemas",
      has_any_column_privilege(c.oid, 'select') and has_schema_privilege(n.oid, 'usage')
        and not row_security_active(c.oid) as "isReadable",
      case relkind when 'p' then (
        with recursive tree(id) as (
          select c.oid union all select inhrelid from tree join pg_inherits on inhparent = tree.id
        )
        select coalesce(json_agg(json_build_object(
          'id', id::bigint, 'file', relfilenode::bigint, 'from', id::regclass::text,
          'rows', greatest(reltuples, 0)::float8) order by id), '[]')
        from tree join pg_class on oid = id where relkind = 'r'
      ) else '[]' end as partitions
    from json_to_recordset(${
    textParameter(sql, JSON.stringify(published))
  }::json) p (id oid, "sendsGenerated" boolean)
    join pg_class c on c.oid = p.id join pg_namespace n on n.oid = relnamespace,
    lateral (
      select coalesce(json_agg(json_build_object(
          'name', attname, 'type', atttypid::bigint, 'modifier', atttypmod,
          'typeName', format_type(atttypid, atttypmod), 'number', attnum) order by attnum), '[]') as columns,
        sum(xmin::text::bigint)::float8 as altered,
        coalesce(json_agg(attname) filter (where attidentity <> '' or atthasdef and exists(
          select from pg_depend join pg_sequence on seqrelid = objid
          where classid = 'pg_class'::regclass and refclassid = classid
            and refobjid = c.oid and refobjsubid = attnum
        )), '[]') as serials
      from pg_attribute where attrelid = c.oid and attnum > 0 and not attisdropped
        and (attgenerated = '' or attgenerated = 's' and "sendsGenerated")
    ) a,
    lateral (
      select json_agg(attname order by nth) as key, json_agg(opcnamespace::regnamespace::text) as schemas
      from pg_index, unnest(indkey::int2[], indclass::oid[]) with ordinality u (number, class, nth)
      join pg_opclass o on o.oid = class join pg_attribute on attrelid = c.oid and attnum = number
      where indrelid = c.oid and indisvalid and indimmediate
        and case relreplident when 'i' then indisreplident else indisprimary and relreplident <> 'n' end
    ) k
    order by nspname, relname`;
  const isLeftOut = matcherOf(options.exclude_columns);
  const entries = new Map(published.map((each) => [each.id, each]));
  return rows.map((row) => {
    const { entry, names, filter, sendsGenerated } = entries.get(row.id)!;
    const { schema, name, key, partitions } = row;
    const columns = row.columns.filter((column) =>
      names?.includes(column.name) !== false &&
      !isLeftOut(schema, name, column.name)
    );
    return {
      ...row,
      ...{ entry, names, filter, sendsGenerated, columns },
      rows: partitions.reduce((sum, { rows }) => sum + rows, 0) || row.rows,
      shape: sumOf([schema, name, key, columns, entry, filter]),
    } as CatalogTable;
  });
}

/** Says why the rows of a table cannot be told apart. */
export function keyObstacle(
  { key, columns }: CatalogTable,
): string | undefined {
  if (key.length === 0) return needsKey;
  const missing = key.find((name) => !columns.some((it) => it.name === name));
  return missing === undefined
    ? undefined
    : `its key has the column ${
      quote(missing)
    }, which is generated or left out`;
}
