/** What the target has for the tables of the source. One query reads many of them. */
import type { TableName } from "../../shared/contract/contract.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { type Queries, textParameter } from "../database.ts";
import { type Claim, claimOf, nextTableOf } from "./ledger.ts";
import { sqlNameOf } from "./sql_names.ts";
import { newState, stateFrom, type TableState } from "./table_state.ts";
import {
  readCatalog,
  readTarget,
  type TargetTable,
  targetTableSql,
} from "./target_table.ts";

export interface Destination {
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
  readonly hasSchema: boolean;
  /** The size of the table. It is Infinity for a table with partitions. */
  readonly bytes: number;
  /** True if definitions that were set aside wait to be created again. */
  readonly hasSetAside: boolean;
  /** True if the mirror has another destination for the same table of the source, from an earlier option "table". */
  readonly hasTwin: boolean;
}

/** At `apply` the ledger can be missing, or lack the states. */
type LedgerAccess = "missing" | "closed" | "open";

type Found =
  & Pick<Destination, "hasSchema" | "bytes" | "hasSetAside" | "hasTwin">
  & {
    readonly table: TargetTable | null;
    readonly claim?: Claim | null;
    readonly state?: TableState | null;
  };

const claimSql =
  "(select to_json(c) from conveyor.mirror_tables c where target = wanted.name) as claim";
const ledgerSql: Record<LedgerAccess, string> = {
  missing: `false as "hasSetAside", false as "hasTwin"`,
  closed: `false as "hasSetAside", false as "hasTwin", ${claimSql}`,
  open: `wanted.name in (
      select target from conveyor.set_aside join conveyor.mirror_tables c on c.id = table_id
      where definition is not null
    ) as "hasSetAside", wanted.name in (
      select unnest(array_agg(target)) from conveyor.mirror_tables group by mirror, source having count(*) > 1
    ) as "hasTwin", ${claimSql},
    (select state from conveyor.mirror_tables join conveyor.table_states using (id) where target = wanted.name)`,
};

export async function readDestinations(
  sql: Queries,
  wanted: readonly Pick<Destination, "source" | "name">[],
  mirror: string,
  ledger: LedgerAccess,
): Promise<Destination[]> {
  const names = JSON.stringify(wanted.map(({ name }) => sqlNameOf(name)));
  const rows = await readCatalog(
    sql,
    sql.unsafe<Found[]>(
      `select to_json(found) as table, ${ledgerSql[ledger]},
        to_regnamespace(quote_ident((parse_ident(wanted.name))[1])) is not null as "hasSchema",
        case when "isPartitioned" then 'Infinity'
          else coalesce(pg_relation_size(found.id::bigint::oid), 0)::float8 end as bytes
      from json_array_elements_text($1::json) with ordinality wanted(name, place)
      left join lateral (${targetTableSql} offset 0) found on true order by place`,
      [textParameter(sql, names)],
    ),
  );
  const destinations: Destination[] = [];
  for (const [at, row] of rows.entries()) {
    const root = row.table?.partitionOf, claim = row.claim ?? undefined;
    const isPartition = Boolean(root) && ledger !== "missing" &&
      (await claimOf(sql, sqlNameOf(root!)))?.mirror === mirror;
    const state = claim && ledger === "open"
      ? stateFrom(row.state, claim)
      : newState;
    const next = state.rebuild === "running"
      ? await readTarget(sql, nextTableOf(claim!))
      : undefined;
    const table = !isPartition && row.table || undefined;
    destinations.push({
      ...row,
      ...wanted[at]!,
      table,
      claim,
      state,
      next,
      isPartition,
    });
  }
  return destinations;
}

/** True if the mirror keeps the copy of this table of the source there. */
export function isClaimedBy(
  { claim, source }: Destination,
  mirror: string,
): boolean {
  return claim?.mirror === mirror && claim.source === sqlNameOf(source);
}

/** For a schema that exists, `if not exists` would still need the right to create one. */
export function schemaCreation({ name, hasSchema }: Destination): string[] {
  return hasSchema
    ? []
    : [`create schema if not exists ${identifier(name.schema)}`];
}
