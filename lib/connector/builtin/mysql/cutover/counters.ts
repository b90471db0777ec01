/** Gives the sequences of the target's tables the counters of the source. */
import type { Queries } from "../../postgres/database.ts";

export interface CountedTable {
  /** The name in SQL at the target. */
  readonly target: string;
  /** Both are set for a table with AUTO_INCREMENT. */
  readonly column: string | undefined;
  readonly next: string | undefined;
}

export interface Sequence {
  readonly name: string;
  /** A query of its `SequenceValue`. */
  readonly query: string;
  /** True if its next number would be below the source's counter. */
  readonly isBehind: boolean;
  readonly isTooSmall: boolean;
}

/** Each sequence that a column owns or draws from. It goes past all values, also where the source has no counter. */
export async function sequencesOf(
  sql: Queries,
  tables: readonly CountedTable[],
): Promise<readonly Sequence[]> {
  return await sql<Sequence[]>`
    select name, coalesce(max(next) > seqmax, false) as "isTooSmall",
      coalesce(max(next) - 1 > coalesce(pg_sequence_last_value(seqrelid), 0), false) as "isBehind",
      format('select %L as name, greatest(%s, %s)::text as value, false as "isCalled"', name, greatest(max(next), seqmin),
        string_agg(distinct format('(select max(%I)::numeric + 1 from %s)', attname, target), ', ')) as query
    from (
      select target, attname, seqrelid, seqmin, seqmax, format('%I.%I', nspname, relname) as name,
        case attname when given."column" then next end as next
      from json_to_recordset(${JSON.stringify(tables)}::text::json)
        as given (target text, "column" text, next numeric)
      join pg_attribute on attrelid = to_regclass(target) and not attisdropped
      join pg_type t on t.oid = atttypid and typcategory = 'N'
      join lateral (
        select objid from pg_depend
        where classid = 'pg_class'::regclass and refobjid = attrelid and refobjsubid = attnum
        union select refobjid from pg_attrdef d
        join pg_depend on classid = 'pg_attrdef'::regclass and objid = d.oid
        where adrelid = attrelid and adnum = attnum
      ) related (id) on true
      join pg_sequence on seqrelid = related.id and seqincrement > 0
      join pg_class c on c.oid = seqrelid join pg_namespace n on n.oid = relnamespace
    ) used group by name, seqrelid, seqmin, seqmax order by name`;
}
