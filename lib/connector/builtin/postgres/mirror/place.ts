/** What the target has for one table of the source. */
import type { TableName } from "../../../contract.ts";
import type { Sql } from "../database.ts";
import { type Claim, claimOf, nextTableOf } from "./ledger.ts";
import { sqlNameOf } from "./sql_names.ts";
import { newState, stateOf, type TableState } from "./table_state.ts";
import { readTarget, type TargetTable } from "./target_table.ts";

export interface Place {
  readonly source: TableName;
  readonly name: TableName;
  /** Both exist if there is no loss. */
  readonly table: TargetTable | undefined;
  readonly claim: Claim | undefined;
  readonly state: TableState;
  /** Takes the changes while the table is built again. */
  readonly next: TargetTable | undefined;
  /** True if a partition of another table of the mirror has the name. The source has detached that partition. */
  readonly isPartition: boolean;
}

/** At `apply` the ledger can be missing, or lack the states. */
export async function readPlace(
  sql: Sql,
  { source, name }: Pick<Place, "source" | "name">,
  mirror: string,
  ledger: "missing" | "closed" | "open",
): Promise<Place> {
  const claimFor = (table: TableName) =>
    ledger === "missing" ? undefined : claimOf(sql, sqlNameOf(table));
  const [found, claim] = await Promise.all([
    readTarget(sql, sqlNameOf(name)),
    claimFor(name),
  ]);
  const root = found?.partitionOf;
  const isPartition = root ? (await claimFor(root))?.mirror === mirror : false;
  const state = claim && ledger === "open"
    ? await stateOf(sql, claim)
    : newState;
  const next = state.rebuild === "running"
    ? await readTarget(sql, nextTableOf(claim!))
    : undefined;
  const table = isPartition ? undefined : found;
  return { source, name, table, claim, state, next, isPartition };
}

/** True if the mirror keeps the copy of this table of the source there. */
export function isClaimedBy({ claim, source }: Place, mirror: string): boolean {
  return claim?.mirror === mirror && claim.source === sqlNameOf(source);
}
