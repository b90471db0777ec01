/** Writes `ALTER … TYPE` for the sinks and the mirror. */
import { identifier } from "../shared/sql/clauses.ts";

/**
 * A clause of ALTER TABLE. `value` is SQL for the new value of each row. Without it, the server casts as in an
 * assignment, and rewrites the table only if it must.
 */
export function retypeClause(
  column: string,
  type: string,
  value?: string,
): string {
  const using = value === undefined ? "" : ` using ${value}`;
  return `alter ${identifier(column)} type ${type}${using}`;
}
