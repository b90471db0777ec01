/** Asks the target, on a second connection, whether a silent statement of a mirror is running. */
import { textParameter, withDatabase } from "../database.ts";
import type { ServerOptions } from "../definition.ts";

/** A pooler hides the process of a connection. So each transaction shows its mirror by a lock that blocks nobody. */
export function showingSql(mirror: string): string {
  return `pg_advisory_xact_lock_shared(hashtext('conveyor mirror'), hashtext(${mirror}))`;
}

export function isWriting(
  options: ServerOptions,
  mirror: string,
): Promise<boolean> {
  return withDatabase(options, async (sql) => {
    const running = await sql`
      select from pg_locks join pg_stat_activity using (pid)
      where locktype = 'advisory' and classid = hashtext('conveyor mirror')::oid
        and objid = hashtext(${textParameter(sql, mirror)})::oid
        and datname = current_database() and state = 'active'
        and coalesce(wait_event_type, '') not in ('Client', 'Lock')`;
    return running.length > 0;
  }).catch(() => false);
}
