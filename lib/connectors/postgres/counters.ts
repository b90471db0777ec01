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
  /** The name in SQL of a sequence that the application calls for this column. */
  readonly sequence?: string;
}

export interface Sequence extends SequenceValue {
  /** True if its next number comes before `value` now. */
  readonly isBehind: boolean;
}

const defaultsSql = `
  with defaults as materialized (
    select 'pg_attrdef'::regclass as class, d.oid as id, attrelid, attnum, adbin as tree
    from pg_attrdef d join pg_attribute on (attrelid, attnum) = (adrelid, adnum) and attgenerated = ''
    union all select 'pg_type'::regclass, t.oid, attrelid, attnum, typdefaultbin
    from pg_type t join pg_attribute on atttypid = t.oid and not atthasdef where typdefaultbin is not null
  )`;

/**
 * Each default that names a sequence in a text, as in nextval('users_seq'::text). The server knows no dependency
 * for it, so the sequence can be missing.
 */
export const callsSql = `${defaultsSql}
  select attrelid, attnum, parts[2] as schema, parts[1] as name, (
    select s.oid from pg_class s join pg_namespace n on n.oid = relnamespace
    where relname = parts[1] and relkind = 'S' and nspname = coalesce(parts[2], nspname)
    order by n.oid <> (select relnamespace from pg_class where oid = attrelid), nspname <> 'public' limit 1
  ) as seqrelid
  from defaults, regexp_matches(pg_get_expr(tree, 0), 'nextval[(]{2,}''((?:[^'']|'''')*)''', 'g') as call,
    lateral (
      select array_agg(coalesce(replace(part[1], '""', '"'), lower(part[2]))::name order by at desc) as parts
      from regexp_matches(replace(call[1], '''''', ''''), '"((?:[^"]|"")*)"|([^." ]+)', 'g')
        with ordinality as found (part, at)
    ) split`;

/** Each column that draws from a sequence: it owns the sequence, or its default or that of its domain names it. */
export const drawsSql = `${defaultsSql}
  select seqrelid, attrelid, attname, typcategory = 'N' as is_number from (
    select objid, refobjid, refobjsubid from pg_depend
    where classid = 'pg_class'::regclass and refclassid = classid and deptype in ('a', 'i')
    union select refobjid, attrelid, attnum from defaults
    join pg_depend on classid = class and objid = id and refclassid = 'pg_class'::regclass
    union select seqrelid, attrelid, attnum from (${callsSql}) calls
  ) links (seqrelid, attrelid, attnum)
  join pg_sequence using (seqrelid) join pg_attribute using (attrelid, attnum) join pg_type t on t.oid = atttypid
  join pg_class c on c.oid = attrelid and relkind in ('r', 'p') and relpersistence <> 't' and not attisdropped
    and relnamespace is distinct from to_regnamespace('conveyor')`;

/**
 * The sequences of columns, and the source's own. Each goes past all values, also where the source has no counter.
 * With `keepsIncrement` a sequence stays a whole increment away, because Hibernate also uses the numbers below a drawn number.
 */
export async function sequencesOf(
  sql: Sql,
  tables: readonly Counted[],
  keepsIncrement = true,
): Promise<readonly Sequence[]> {
  const queries = await sql.unsafe(
    `with given as (
      select *, to_regclass(target) as id from json_to_recordset($1::text::json)
        as given (target text, "column" text, next numeric, sequence text)
    ), steps as (
      select *, ${
        keepsIncrement ? "seqincrement" : "sign(seqincrement)::int"
      } as step from pg_sequence
    ), draws as (
      select seqrelid, attrelid, attname::text from (${drawsSql}) draws where is_number
      union select to_regclass(sequence), id, "column" from given where sequence is not null
    )
    select format(
      'select %1$L as name, next::text as value, false as "isCalled", %2$s as "isBehind" from %3$s(%4$s) as next', name,
      case when has_sequence_privilege(seqrelid, 'select') then format(
        '(select last_value %s next - is_called::int * %s from %s)',
        case when seqincrement > 0 then '<' else '>' end, step, name) else 'true' end,
      case when seqincrement > 0 then 'greatest' else 'least' end,
      concat_ws(', ', case when seqincrement > 0 then greatest(max(next), seqmin) else least(min(next), seqmax) end,
        string_agg(distinct past, ', '))) as text
    from (
      select seqrelid, case when seqincrement > 0 then next - 1 + step end as next,
        format('(select %s(%I)::numeric + %s from %s)',
          case when seqincrement > 0 then 'max' else 'min' end, attname, step, attrelid::regclass) as past
      from draws join steps using (seqrelid) left join given on id = attrelid and "column" = attname
      where seqrelid in (select seqrelid from draws join given on id = attrelid)
        and (attrelid in (select id from given) or has_table_privilege(attrelid, 'select'))
      union all select coalesce(id, to_regclass(lower(target))), next, null from given
    ) used join steps using (seqrelid)
    join pg_class c on c.oid = seqrelid join pg_namespace n on n.oid = relnamespace,
      format('%I.%I', nspname, relname) as name
    group by name, seqrelid, seqincrement, step, seqmin, seqmax order by name`,
    [JSON.stringify(tables)],
  );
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
