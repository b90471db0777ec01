/**
 * Cuts the tables of a snapshot into statements. Their results, one after the other, are the rows in the order of one
 * `select` for each table.
 *
 *   table                                      parts
 *   notes, 8 KiB                               select … from notes
 *   events, with the partitions a and b        select … from only a where ctid >= '(0,0)' and ctid < '(128,0)'
 *                                              select … from only a where ctid >= '(128,0)'
 *                                              select … from only b where ctid >= '(0,0)'
 *   a view, a foreign table, a server of 13    select … from it, however large
 */
import { roomSql } from "../further_connections.ts";
import { postgresRangeBytes } from "../limits.ts";

export interface Part {
  /** With `offset`, it goes on after some rows. */
  readonly select: string;
  /** Any connection can read a range. The result of a `whole` can have any size. */
  readonly kind: "small" | "range" | "whole";
  readonly isCopy: boolean;
  readonly endsTable: boolean;
}

/** A table, or one of its partitions or heirs. */
export interface Heap {
  readonly schema: string;
  readonly name: string;
  readonly from: string;
  /** The condition that `from` still names it. No lock keeps another schema from taking the name of its schema. */
  readonly isSame: string;
  readonly pages: number;
  /** With its TOAST table. */
  readonly bytes: number;
}

export interface TableSize {
  /** Null if the server cannot tell, as for a view. */
  readonly bytes: number | null;
  /** Those that the user can read in ranges. */
  readonly heaps: readonly Heap[];
}

export interface Sizes {
  readonly tables: readonly TableSize[];
  readonly isUtc: boolean;
  readonly canShare: boolean;
}

/** Gives `Sizes`. It asks for files, because a table that was never analysed has no estimate. */
export function sizesSql(ids: readonly number[]): string {
  return `with recursive family (n, id) as (
      select n, id from unnest('{${ids}}'::oid[]) with ordinality as chosen (id, n)
      union select n, inhrelid from family join pg_inherits on inhparent = id),
    members as (
      select n, relkind, nspname as schema, relname as name, format('%I.%I', nspname, relname) as from,
        format('cast(case when %L::regclass::oid = %s then ''true'' else %L end as boolean)',
          format('%I.%I', nspname, relname), id, 'the schema ' || nspname || ' was renamed') as "isSame",
        pg_relation_size(id) / current_setting('block_size')::int as pages,
        pg_relation_size(id) + coalesce(pg_relation_size(reltoastrelid), 0) as bytes,
        relam = 2 and has_schema_privilege(relnamespace, 'usage') and has_table_privilege(id, 'select')
          and not row_security_active(id) as has_ranges
      from family left join pg_class as c on c.oid = id left join pg_namespace as s on s.oid = relnamespace)
    select json_build_object(
      'isUtc', current_setting('TimeZone') ~* '^(Etc/)?(UTC|GMT)$',
      'canShare', current_setting('server_version_num')::int >= 140000
        and has_function_privilege(to_regprocedure('pg_export_snapshot()'), 'execute'),
      'tables', array(
        select json_build_object(
          'bytes', case when every(relkind not in ('v', 'f')) then sum(bytes) end,
          'heaps', coalesce(json_agg(members) filter (where has_ranges), '[]'))
        from members group by n order by n))`;
}

/**
 * Exports the snapshot, and counts the further connections that leave room for others, such as a sink at the same
 * server. Each needs as many locks as this one, and all take at most half of the server's.
 */
export const shareSql = `select pg_export_snapshot(), least(
    current_setting('max_locks_per_transaction')::int * most / 2
      / (select count(*) from pg_locks where pid = pg_backend_pid()) - 1,
    ${roomSql})
  from cast(current_setting('max_connections') as bigint) as most`;

interface PlanNode {
  readonly "Node Type": string;
  readonly "Relation Name"?: string;
  readonly Schema?: string;
  readonly Plans?: readonly PlanNode[];
}

/**
 * The heaps in the order in which the server would scan them. Empty if its plan does anything else, as for an
 * extension that stores the rows in another place.
 */
export function heapsInOrder(
  explained: string,
  { heaps }: TableSize,
): readonly Heap[] {
  const plan: PlanNode = JSON.parse(explained)[0].Plan;
  const named = new Map(heaps.map((it) => [`${it.schema}\0${it.name}`, it]));
  const found = (plan["Node Type"] === "Append" ? plan.Plans! : [plan]).map((
    node,
  ) =>
    node["Node Type"] === "Seq Scan" &&
    named.get(`${node.Schema}\0${node["Relation Name"]}`)
  );
  return found.every((heap) => !!heap) ? found : [];
}

export interface TableRead {
  /** The statement for the rows of `from` that meet the conditions. */
  select(from?: string, ...conditions: readonly string[]): string;
  readonly isSmall: boolean;
  readonly isCopy: boolean;
  /** Empty if it is not read in ranges. */
  readonly heaps: readonly Heap[];
}

export function* partsOf(tables: readonly TableRead[]): Generator<Part> {
  for (const { select, isSmall, isCopy, heaps } of tables) {
    if (heaps.length === 0) {
      const kind = isSmall ? "small" : "whole";
      yield { select: select(), kind, isCopy, endsTable: true };
    }
    for (const heap of heaps) {
      const { from, isSame, pages, bytes } = heap;
      const step = Math.ceil(postgresRangeBytes * pages / bytes) || 1;
      for (let page = 0, isLast = false; !isLast; page += step) {
        isLast = page + step >= pages;
        const end = isLast ? [] : [`q.ctid < '(${page + step},0)'`];
        yield {
          select: select(
            `only ${from}`,
            isSame,
            `q.ctid >= '(${page},0)'`,
            ...end,
          ),
          kind: "range",
          isCopy,
          endsTable: isLast && heap === heaps.at(-1),
        };
      }
    }
  }
}
