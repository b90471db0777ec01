/** A test with the condition `pgbouncer` imports this file, so that the runner installs the program. */
import { pgbouncer } from "./pooler.ts";

/** The reason why the pooler cannot run, or undefined. */
export const pgbouncerMissing: string | undefined = pgbouncer
  ? undefined
  : "PgBouncer is not installed; run .ci/servers/pgbouncer";
