/** Gives the sequences of the target's tables the counters of the source. */
import type { Sql } from "./database.ts";

/** A query can have 1,664 columns, and deep unions are slow. */
const partsPerQuery = 200;

export interface SequenceValue {
  readonly name: string;
  readonly value: string;
  readonly isCalled: boolean;
}

/** A table, or a sequence of MariaDB. */
export interface Counted {
  /** The name in SQL at the target. */
  readonly target: string;
  /** The column with AUTO_INCREMENT. */
  readonly column?: string | undefined;
  readonly next: string | undefined;
}

export interface Sequence extends SequenceValue {
  /** True if its next number is below `value` now. */
  readonly isBehind: boolean;
}

/** The sequences of columns, and the source's own. Each goes past all values, also where the source has no counter. */
export async function sequencesOf(
  sql: Sql,
  tables: readonly Counted[],
): Promise<readonly Sequence[]> {
  const queries = await sql`
    with given as (
      select * from json_to_recordset(${JSON.stringify(tables)}::text::json)
        as given (target text, "column" text, next numeric)
    )
    select format(
      'select %1$L as name, next::text as value, false as "isCalled", last_value < next - is_called::int as "isBehind"
      from %1$s, greatest(%2$s) as next', name, concat_ws(', ', greatest(max(next), seqmin),
      string_agg(distinct past, ', '))) as text
    from (
      select id, case attname when given."column" then next end as next,
        format('(select max(%I)::numeric + 1 from %s)', attname, target) as past
      from given join pg_attribute on attrelid = to_regclass(target) and not attisdropped
      join pg_type t on t.oid = atttypid and typcategory = 'N'
      join lateral (
        select objid from pg_depend
        where classid = 'pg_class'::regclass and refobjid = attrelid and refobjsubid = attnum
        union select refobjid from pg_attrdef d
        join pg_depend on classid = 'pg_attrdef'::regclass and objid = d.oid
        where adrelid = attrelid and adnum = attnum
      ) related (id) on true
      union all select coalesce(to_regclass(target), to_regclass(lower(target))), next, null from given
    ) used join pg_sequence on seqrelid = id and seqincrement > 0
    join pg_class c on c.oid = id join pg_namespace n on n.oid = relnamespace,
      format('%I.%I', nspname, relname) as name
    group by name, seqmin order by name`;
  return await unionOf(sql, queries.map(({ text }) => text));
}

export async function unionOf<Row extends object>(
  sql: Sql,
  queries: readonly string[],
): Promise<Row[]> {
  const rows: Row[] = [];
  for (let at = 0; at < queries.length; at += partsPerQuery) {
    const text = queries.slice(at, at + partsPerQuery).join(" union all ");
    rows.push(...await sql.unsafe<Row[]>(text));
  }
  return rows;
}
