/**
 * Describes the tables of a source, with their partitions and child tables. It reads only the
 * catalog and locks no table, so it never waits for a migration and never delays one.
 */
import { quote } from "../../../base/errors.ts";
import type { Sql } from "../database.ts";
import { byIndex, jsonParameter } from "./catalog_query.ts";

export interface SourceTable {
  /** Quoted for SQL by the server. */
  readonly name: string;
  /** The schema and the name, without quotes. */
  readonly parts: readonly [schema: string, name: string];
  /** False for a partitioned table, whose rows are in its partitions. */
  readonly hasRows: boolean;
  /** False for unlogged and foreign tables. */
  readonly writesWal: boolean;
  readonly isOwned: boolean;
  readonly primaryKey: readonly string[];
  readonly hasFullIdentity: boolean;
  /** The columns of the index that is the replica identity. */
  readonly identity: readonly string[];
  readonly hasDeferrableKey: boolean;
  /** The indexes that can become the replica identity, the best first. `root` is the id at the top of a partition's. */
  readonly candidates: readonly {
    readonly name: string;
    readonly root: number;
  }[];
  /** The generated columns of both kinds. */
  readonly stored: readonly string[];
  readonly virtual: readonly string[];
}

export interface TableTree extends SourceTable {
  /** The partitions with rows, at any depth. A publication of the table includes them. */
  readonly partitions: readonly SourceTable[];
  /** The tables that inherit from it, at any depth. A publication must name each. */
  readonly children: readonly SourceTable[];
}

interface Row extends SourceTable {
  readonly root: number;
  readonly id: number;
  readonly isPartition: boolean;
}

/** The tables with these ids, by id. */
export async function describeTables(
  sql: Sql,
  ids: readonly number[],
): Promise<ReadonlyMap<number, TableTree>> {
  const query = sql<Row[]>`
    with recursive tree(root, id) as (
      select id::oid, id::oid from json_array_elements_text(${
        jsonParameter(sql, ids)
      }::json) id
      union select root, inhrelid from tree join pg_inherits on inhparent = id
    )
    select root::bigint::float8, id::bigint::float8, id::regclass::text as name,
      json_build_array((select nspname from pg_namespace n where n.oid = relnamespace), relname) as parts,
      relispartition as "isPartition", relkind <> 'p' as "hasRows",
      relkind <> 'f' and relpersistence = 'p' as "writesWal",
      pg_has_role(relowner, 'usage') as "isOwned", relreplident = 'f' as "hasFullIdentity",
      to_json(array(
        select attname from pg_index join pg_attribute on attrelid = indrelid
        where indrelid = id and attnum = any((indkey::int2[])[0:indnkeyatts - 1])
          and indisprimary and indimmediate
        order by attname
      )) as "primaryKey",
      to_json(array(
        select attname from pg_index join pg_attribute on attrelid = indrelid
        where indrelid = id and attnum = any((indkey::int2[])[0:indnkeyatts - 1])
          and indisvalid and indimmediate
          and case relreplident when 'd' then indisprimary when 'i' then indisreplident end
        order by attname
      )) as identity,
      exists(select from pg_index where indrelid = id and indisprimary and not indimmediate) as "hasDeferrableKey",
      to_json(array(
        select json_build_object(
          'name', quote_ident(i.relname), 'root', coalesce(pg_partition_root(i.oid)::oid, i.oid)::bigint)
        from pg_index join pg_class i on i.oid = indexrelid
        where indrelid = id and indisunique and indisvalid and indimmediate and indpred is null and indexprs is null
          and not exists(
            select from pg_attribute where attrelid = id and attnum = any((indkey::int2[])[0:indnkeyatts - 1])
              and (not attnotnull or attgenerated <> ''))
        order by indisprimary desc, indnkeyatts, i.oid
      )) as candidates,
      to_json(array(
        select attname from pg_attribute
        where attrelid = id and attgenerated = 's' and not attisdropped order by attnum
      )) as stored,
      to_json(array(
        select attname from pg_attribute
        where attrelid = id and attgenerated = 'v' and not attisdropped order by attnum
      )) as virtual
    from tree join pg_class c on c.oid = id
    where relkind in ('r', 'p', 'f') and relpersistence <> 't'
    order by name`;
  const rows = await byIndex(sql, query);
  const trees = new Map<number, TableTree>();
  for (const [root, family] of Map.groupBy(rows, ({ root }) => root)) {
    const table = family.find(({ id }) => id === root);
    if (!table) continue;
    const below = family.filter((each) => each !== table && each.hasRows);
    trees.set(root, {
      ...table,
      partitions: below.filter(({ isPartition }) => isPartition),
      children: below.filter(({ isPartition }) => !isPartition),
    });
  }
  return trees;
}

/** Says why the application could not update the table if it were published. */
export function writeHazard(table: SourceTable): string | undefined {
  if (!table.hasRows || !table.writesWal) return undefined;
  if (!table.hasFullIdentity && table.identity.length === 0) {
    return (table.hasDeferrableKey
      ? "needs REPLICA IDENTITY FULL, or a primary key that is not deferrable. "
      : "needs a primary key or REPLICA IDENTITY FULL. ") +
      "Without one, PostgreSQL refuses all updates and deletes of a published table";
  }
  if (table.hasFullIdentity && table.virtual.length > 0) {
    return `has REPLICA IDENTITY FULL and the virtual column ${
      quote(table.virtual[0])
    }. PostgreSQL refuses all updates and deletes of such a table if it is published. ` +
      "Use a primary key with REPLICA IDENTITY DEFAULT, or a stored column";
  }
  return undefined;
}

export const needsKey =
  "it has no key. Add a primary key, or run ALTER TABLE … REPLICA IDENTITY USING INDEX with a unique index";

/** Says why the rows of a table cannot be copied by one key. */
export function copyObstacle(table: TableTree): string | undefined {
  const key = table.hasFullIdentity ? table.primaryKey : table.identity;
  if (key.length === 0) return missingKey(table);
  const other = table.partitions.find(({ hasFullIdentity, identity }) =>
    !hasFullIdentity && identity.join("\0") !== key.join("\0")
  );
  return other &&
    `its partition ${other.name} has another replica identity. Give it that of the table, or FULL`;
}

function missingKey(
  { name, candidates: [best], hasDeferrableKey, partitions }: TableTree,
): string {
  const lack = hasDeferrableKey
    ? "its primary key is deferrable, so two rows can share it during a transaction"
    : "it has no key";
  if (!best) {
    return hasDeferrableKey
      ? `${lack}. Create the key again without DEFERRABLE`
      : needsKey;
  }
  // A partition does not inherit the identity.
  const statements = [{ name, candidates: [best] }, ...partitions].flatMap((
    table,
  ) =>
    table.candidates.filter(({ root }) => root === best.root)
      .map((index) =>
        `ALTER TABLE ${table.name} REPLICA IDENTITY USING INDEX ${index.name}`
      )
  );
  return `${lack}. To make a unique index its key, run at the source: ${
    statements.join("; ")
  }`;
}

/** Says why the source cannot add the table to its publication. */
export function publishObstacle(table: SourceTable): string | undefined {
  if (!table.writesWal) {
    return "it is unlogged or foreign, so its changes are not in the WAL";
  }
  if (!table.isOwned) {
    return 'only its owner can publish it. Use "publication" instead';
  }
  return undefined;
}

/** The partitions whose changes no publication sends. */
export function unloggedPartitions(table: TableTree): readonly SourceTable[] {
  return table.partitions.filter(({ writesWal }) => !writesWal);
}

/** Names what the records of a published table lack. `sent` has the generated columns that arrive. */
export function tableWarnings(
  { name, stored, virtual, partitions }: TableTree,
  sent: readonly string[],
): string[] {
  const warnings: string[] = [];
  const unsent = [...stored, ...virtual].filter((each) => !sent.includes(each));
  if (unsent.length > 0) {
    warnings.push(
      `Records of table ${name} lack the generated columns ${
        unsent.map(quote).join(", ")
      }. Only PostgreSQL 18 and later send stored columns, ` +
        "if the publication has publish_generated_columns. Compute the others in the pipeline",
    );
  }
  const keys = partitions.map(({ identity }) => identity.map(quote).join(", "));
  const [first, second] = new Set(keys.filter((key) => key !== ""));
  if (second !== undefined) {
    warnings.push(
      `The partitions of table ${name} have different replica identities, (${first}) and (${second}), ` +
        "so the changes of one row may not have one key. Give all partitions the same identity",
    );
  }
  return warnings;
}
