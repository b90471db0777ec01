/**
 * A function of the application can be declared immutable, and still read a setting:
 *
 *   day_of(at)   is at::date, which is 2026-02-03 in New York and 2026-02-04 in UTC
 *
 * Until the mirror has the source's settings, it fills such generated columns and indexes with the target's.
 * No verification sees that, because the source sends neither.
 */
import { misfit } from "../database.ts";
import type { Transaction } from "./target_side.ts";
import { failures, type Trial } from "./trials.ts";

function callsOwnSql(tree: string): string {
  return `exists(
    select from regexp_matches(${tree}, ':(?:op)?funcid ([0-9]+)', 'g') called
    join pg_proc p on p.oid = called[1]::oid join pg_language l on l.oid = prolang
    where lanispl or lanname = 'sql' and pronamespace <> 'pg_catalog'::regnamespace)`;
}

/** The server computes a column only if the update names a column that it reads. */
const trialsSql = `
  with leaves as (
    select c.oid from conveyor.mirror_tables, lateral (
      select to_regclass(target) as id union select relid from pg_partition_tree(to_regclass(target))
    ) family join pg_class c on c.oid = id
    where mirror = $1 and relkind = 'r' and pg_has_role(relowner, 'usage')
  )
  select 'index ' || indexrelid::regclass as object, 'reindex index ' || indexrelid::regclass as script
  from pg_index where indrelid in (table leaves) and ${
    callsOwnSql("concat(indexprs, indpred)")
  }
  union all select format('column %s.%I', attrelid::regclass, attname), format(
    'update only %1$s set %5$s where %2$I::text is distinct from (%3$s)::%4$s::text',
    attrelid::regclass, attname, pg_get_expr(adbin, adrelid), format_type(atttypid, atttypmod), (
      select string_agg(format(case attgenerated when '' then '%1$I = %1$I' else '%I = default' end, attname), ', ')
      from pg_attribute where attrelid = adrelid and attnum > 0 and not attisdropped and attidentity <> 'a'
    ))
  from pg_attribute join pg_attrdef on (adrelid, adnum) = (attrelid, attnum)
  where attrelid in (table leaves) and attgenerated = 's' and ${
    callsOwnSql("adbin::text")
  }`;

/** Computes these values of the mirror's tables again, with the settings of the transaction. */
export async function computeAgain(
  sql: Transaction,
  mirror: string,
): Promise<void> {
  const trials = await sql.unsafe<Trial[]>(trialsSql, [mirror]);
  const [failed] = await failures(sql, trials);
  if (!failed) return;
  throw misfit(
    `Cannot compute the ${failed.object} with the source's settings. ${failed.reason}\n` +
      "If a rule of the source refuses that, drop it at the target, and run this command again. The command brings it back",
  );
}
