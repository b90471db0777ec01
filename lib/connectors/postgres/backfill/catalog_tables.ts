/** Describes the published tables as the stream sends them. It locks no table of the source's own publication. */
import { quote } from "../../../base/errors.ts";
import {
  type Excluder,
  excluderOf,
} from "../../shared/mirror/backfill/exclusions.ts";
import type { Relative } from "../../shared/mirror/backfill/relatives.ts";
import { matcherOf } from "../../shared/placeholders/table_patterns.ts";
import { type Sql, textParameter } from "../database.ts";
import type { SourceOptions } from "../definition.ts";
import { postgresFillCharsMax } from "../limits.ts";
import { byIndex, jsonParameter } from "../changes/catalog_query.ts";
import { needsKey } from "../changes/source_tables.ts";
import { sumOf } from "./layouts.ts";
import type { TreeNode } from "./partitioning.ts";
import type {
  MarkedColumn,
  PartitionMarks,
  Seen,
  TableMarks,
} from "./table_marks.ts";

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

export interface CatalogTable
  extends Published, Omit<TableMarks, "columns" | "definitions"> {
  /** Follows FROM in a query. */
  readonly from: string;
  /** `streamed` also has the excluded columns. */
  readonly columns: readonly CatalogColumn[];
  readonly streamed: readonly CatalogColumn[];
  /** Changes with the text of any constraint. */
  readonly ruled: number;
  /** Empty unless the table is partitioned. */
  readonly tree: readonly TreeNode[];
  /** The tables that it inherits from, at any depth. */
  readonly ancestors: readonly Relative[];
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

interface Partition extends PartitionMarks {
  readonly from: string;
  readonly rows: number;
}

export interface CatalogColumn extends Omit<MarkedColumn, "labels"> {
  readonly typeName: string;
  /** As `Exclusions` needs it. */
  readonly kind: string;
  readonly isRequired: boolean;
  readonly isLoose: boolean;
  /** Its part of the table's `altered`. */
  readonly altered: number;
  /** The server's text of the value that rows have if they are older than the column. */
  readonly fill: string | null;
}

interface Row extends Omit<CatalogTable, "tree"> {
  readonly tree: readonly (TreeNode & Partition)[];
  readonly attributes: readonly Attribute[];
  /** By the name of the column. Null if the partitions disagree, or the text is too long. */
  readonly fills: Readonly<Record<string, string | null>>;
}

type Attribute = [
  name: string,
  type: number,
  modifier: number,
  typeName: string,
  number: number,
  isRequired: boolean,
  isLoose: boolean,
  altered: number,
];

/** The ids of the types of booleans and times. */
const kinds: readonly (readonly [string, readonly number[]])[] = [
  ["B", [16]],
  ["D", [1082, 1083, 1114, 1184]],
];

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
  const query = sql<Row[]>`
    select p.id::bigint::float8 as id, nspname as schema, relname as name,
      format('%s%I.%I', case relkind when 'r' then 'only ' end, nspname, relname) as "from",
      relfilenode::bigint::float8 as file, greatest(reltuples, 0)::float8 as rows,
      a.attributes, m.fills, a.altered, a.serials, relnatts::int as last, f.tree,
      (coalesce(a.altered, 0) + (
        select coalesce(sum(hashtext(oid || '/' || xmin::text)), 0) from pg_constraint where conrelid = any(f.ids)
      ) + (
        select coalesce(sum(hashtext(i.oid || i.relname)), 0) from pg_index join pg_class i on i.oid = indexrelid
        where indrelid = any(f.ids)
      ) + (
        select coalesce(sum(hashtext(attnum || attname)), 0) from pg_attribute
        where attrelid = c.oid and attgenerated <> '' and not attisdropped
      ) + (
        select coalesce(sum(hashtext(tgname)), 0) from pg_trigger where tgrelid = any(f.ids) and tgenabled in ('A', 'R')
      ))::float8 as ruled,
      (
        with recursive up(id) as (select c.oid union select inhparent from up join pg_inherits on inhrelid = up.id)
        select coalesce(json_agg(json_build_object('id', up.id::bigint, 'schema', s.nspname, 'name', t.relname)), '[]')
        from up join pg_class t on t.oid = up.id join pg_namespace s on s.oid = t.relnamespace where up.id <> c.oid
      ) as ancestors,
      coalesce(k.key, '[]') as key, coalesce(k.schemas, '[]') as "keySchemas",
      has_any_column_privilege(c.oid, 'select') and has_schema_privilege(n.oid, 'usage')
        and not row_security_active(c.oid) as "isReadable"
    from json_to_recordset(${
      jsonParameter(sql, published)
    }::json) p (id oid, "sendsGenerated" boolean)
    join pg_class c on c.oid = p.id join pg_namespace n on n.oid = relnamespace,
    lateral (
      with recursive tree(id, parent, depth, joined, "isDefault") as (
        select c.oid, null::oid, 0, 0::bigint, false where c.relkind = 'p'
        union all
        select inhrelid, id, depth + 1, joined + i.xmin::text::bigint,
          "isDefault" or exists(select from pg_partitioned_table where partrelid = id and partdefid = inhrelid)
        from tree join pg_inherits i on inhparent = id
      )
      select coalesce(array_agg(id), array[c.oid]) as ids, array_agg(id) filter (where relkind = 'r') as leaves,
        coalesce(json_agg(json_build_object(
          'id', id::bigint, 'parent', parent::bigint, 'schema', nspname, 'name', relname,
          'bound', pg_get_expr(relpartbound, 0), 'joined', joined, 'isDefault', "isDefault",
          'file', relfilenode::bigint, 'rows', greatest(reltuples, 0)::float8,
          'from', case relkind when 'r' then id::regclass::text end,
          'by', case relkind when 'p' then (
            select json_build_object(
              'method', case partstrat when 'r' then 'range' when 'l' then 'list' else 'hash' end,
              'columns', json_agg(coalesce(attname, '') order by nth),
              'types', json_agg(atttypid::bigint order by nth))
            from pg_partitioned_table cross join unnest(partattrs::int2[]) with ordinality u (number, nth)
            left join pg_attribute on attrelid = partrelid and attnum = number
            where partrelid = id group by partstrat
          ) end) order by depth, id), '[]') as tree
      from tree, lateral (
        select relname, relkind, relpartbound, relfilenode, reltuples, nspname
        from pg_class part join pg_namespace s on s.oid = part.relnamespace where part.oid = id offset 0
      ) part
    ) f,
    lateral (
      select coalesce(json_object_agg(attname, fill), '{}') as fills from (
        select attname, case when count(*) = coalesce(cardinality(f.leaves), 1) and count(distinct text) = 1
          and length(min(text)) <= ${
            sql.unsafe(`${postgresFillCharsMax}`)
          } then min(text) end as fill
        from pg_attribute, array_to_string(attmissingval, '') text
        where attrelid = any(coalesce(f.leaves, f.ids)) and atthasmissing and not attisdropped group by attname
      ) missing
    ) m,
    lateral (
      select coalesce(json_agg(json_build_array(
          attname, atttypid::bigint, atttypmod, format_type(atttypid, atttypmod), attnum, attnotnull,
          attcollation in (select oid from pg_collation where not collisdeterministic), xmin::text::bigint
        ) order by attnum), '[]') as attributes,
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
  const rows = await byIndex(sql, query);
  const isExcluded = excluderOf({}, options);
  const entries = new Map(published.map((each) => [each.id, each]));
  return rows.map(({ attributes, fills, ...row }) => {
    const { entry, names, filter, sendsGenerated } = entries.get(row.id)!;
    const partitions = row.tree.filter(({ from }) => from !== null)
      .sort((a, b) => a.id - b.id);
    return without({
      ...row,
      ...{ entry, names, filter, sendsGenerated, partitions },
      streamed: attributes.filter(([name]) => names?.includes(name) !== false)
        .map((attribute) => columnOf(attribute, fills)),
      rows: partitions.reduce((sum, { rows }) => sum + rows, 0) || row.rows,
      publishing: sumOf([entry, filter]),
    } as CatalogTable, isExcluded);
  });
}

function columnOf(
  [name, type, modifier, typeName, number, isRequired, isLoose, altered]:
    Attribute,
  fills: Row["fills"],
): CatalogColumn {
  const fill = Object.hasOwn(fills, name) ? fills[name] : undefined;
  const kind = kinds.find(([, types]) => types.includes(type))?.[0] ?? "S";
  return {
    name,
    type,
    modifier,
    typeName,
    number,
    isRequired,
    isLoose,
    altered,
    kind,
    fill: fill ?? null,
    hasKnownFill: fill !== null,
  };
}

/** The table with the columns that are sent. Cursors have its `shape`, so the form of that sum never changes. */
export function without(
  table: CatalogTable,
  isExcluded: Excluder,
): CatalogTable {
  const { schema, name, key, entry, filter } = table;
  const columns = table.streamed.filter((it) => !isExcluded(table, it));
  const short = columns.map(({ name, type, modifier, typeName, number }) => ({
    name,
    type,
    modifier,
    typeName,
    number,
  }));
  const shape = sumOf([schema, name, key, short, entry, filter]);
  return { ...table, columns, shape };
}

/** Removes the tables that are partitions of a published table. Their changes arrive under the parent's name. */
export function withoutPartitions(
  tables: readonly CatalogTable[],
): CatalogTable[] {
  const partitions = new Set(
    tables.flatMap(({ tree }) => tree.slice(1).map(({ id }) => id)),
  );
  return tables.filter(({ id }) => !partitions.has(id));
}

/** True if `seen` has only checksums, and the table has changed since by more than new columns. */
export function isMigrated(
  table: CatalogTable,
  seen: Seen | undefined,
  options: SourceOptions,
): boolean {
  if (!seen || seen[6] || seen[0] === table.shape) return false;
  let altered = 0;
  const streamed = table.streamed
    .filter((column) => (altered += column.altered) <= seen[2]);
  const hasGrown =
    streamed.reduce((sum, it) => sum + it.altered, 0) === seen[2] &&
    // The patterns may be new.
    [options, {}].some((each) =>
      without({ ...table, streamed }, excluderOf({}, each)).shape === seen[0]
    );
  return !hasGrown;
}

/** The patterns that match a column of any table, also of a table that is not published. */
export async function matchingPatterns(
  sql: Sql,
  patterns: readonly string[],
): Promise<string[]> {
  if (patterns.length === 0) return [];
  const columns = await sql<{ schema: string; table: string; name: string }[]>`
    select nspname as schema, relname as table, attname as name
    from pg_class c join pg_namespace n on n.oid = relnamespace join pg_attribute on attrelid = c.oid
    where relkind in ('r', 'p') and not relispartition and attnum > 0 and not attisdropped
      and nspname not in ('pg_catalog', 'information_schema')`;
  return patterns.filter((pattern) => {
    const matches = matcherOf([pattern]);
    return columns.some(({ schema, table, name }) =>
      matches(schema, table, name)
    );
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
