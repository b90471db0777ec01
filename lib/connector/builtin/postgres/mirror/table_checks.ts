/** The reasons for which a mirror must not write a table. `apply` and the running stage share them. */
import { mirrorStop, tableLabel } from "../../../../mirror/stops.ts";
import type { TableName } from "../../../contract.ts";
import { identifier } from "../../../sql/clauses.ts";
import type { Sql } from "../database.ts";
import type { Claim } from "./ledger.ts";
import { hasRows, sqlNameOf, type TargetTable } from "./target_table.ts";

export interface Mirror {
  /** `pipeline/stage`. It stays if the pipeline is deleted and applied again. */
  readonly name: string;
  /** The command that copies its tables again. */
  readonly recopy: string;
  readonly template: string;
  readonly replacesRows: boolean;
}

/** Throws unless the mirror owns the target, or may take it. */
export async function requireOwnable(
  sql: Sql,
  mirror: Mirror,
  source: TableName,
  target: TargetTable | undefined,
  claim: Claim | undefined,
): Promise<void> {
  if (claim) {
    if (claim.mirror === mirror.name && claim.source === sqlNameOf(source)) {
      return;
    }
    throw mirrorStop(
      `Cannot mirror table ${tableLabel(source)} to ${claim.target}: ` +
        `stage ${claim.mirror} keeps the copy of ${claim.source} there. ` +
        'Change the option "table". If that copy has ended, run at the target: ' +
        `delete from conveyor.mirror_tables where id = ${claim.id}`,
    );
  }
  if (target && !mirror.replacesRows && await hasRows(sql, target)) {
    throw mirrorStop(
      `Table ${target.sqlName} of the target has rows that this mirror did not write, and a copy would remove them. ` +
        'Empty the table, change the option "table", or set replace_rows: true',
    );
  }
}

/** Changes of different tables do not arrive in the order that foreign keys need. */
export async function requireRole(
  sql: Sql,
  { hasTriggers, sqlName }: TargetTable,
  isReplica: boolean,
): Promise<void> {
  if (isReplica || !hasTriggers) return;
  const [row] = await sql`select current_user as name`;
  throw mirrorStop(
    `Table ${sqlName} of the target has foreign keys or triggers, which must not act on a copy. ` +
      `Run there as a superuser: grant set on parameter session_replication_role to ${
        identifier(row!.name)
      }`,
  );
}

export function loopStop(source: TableName, target: TableName): Error {
  return mirrorStop(
    `Cannot mirror table ${tableLabel(source)} to ${
      tableLabel(target)
    }: the source reads that table of the same database, so each change would come back without end. ` +
      'Choose another database, or a "table" that the source does not read',
  );
}
