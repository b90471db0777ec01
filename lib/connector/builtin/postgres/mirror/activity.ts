/** Asks the target, on a second connection, whether a silent statement of a mirror is running. */
import { withDatabase } from "../database.ts";
import type { ServerOptions } from "../definition.ts";

/** A pooler hides the process of a connection. But each transaction of a mirror locks its ledger. */
export function isWriting(options: ServerOptions): Promise<boolean> {
  return withDatabase(options, async (sql) => {
    const running = await sql`
      select from pg_locks join pg_stat_activity using (pid)
      where relation = to_regclass('conveyor.mirrors') and datname = current_database() and granted
        and state = 'active' and coalesce(wait_event_type, '') not in ('Client', 'Lock')`;
    return running.length > 0;
  }).catch(() => false);
}
