/**
 * Carries out the notices of a source. At the start of a copy, the keys of the rows that a table has
 * already go into a table of old keys. Each write removes its key there. So the keys that are left at
 * the end of the copy are those of the rows that the source no longer has.
 */
import postgres from "postgres";
import type { Notice, SourceTable } from "../../../../data/table_change.ts";
import { MissedCopy } from "../../../../mirror/history.ts";
import { mirrorStop, tableLabel } from "../../../../mirror/stops.ts";
import { identifier } from "../../../sql/clauses.ts";
import { databaseIdOf, isTemporary, type Sql, wordsOf } from "../database.ts";
import {
  type Claim,
  claimOf,
  type Ledger,
  oldKeysOf,
  type Work,
} from "./ledger.ts";
import { migrationsFor, requireKeyIndex } from "./migrations.ts";
import { loopStop, type Mirror, requireOwnable } from "./table_checks.ts";
import { sameKey } from "./table_statements.ts";
import {
  alone,
  hasRows,
  readTarget,
  sqlNameOf,
  targetOf,
  type TargetTable,
} from "./target_table.ts";

export interface Target {
  readonly sql: Sql;
  readonly mirror: Mirror;
  readonly ledger: Ledger;
}

export interface OwnedTable {
  readonly table: TargetTable;
  readonly claim: Claim;
}

/** Notices can be repeated, and can be older than the position of the target. */
export async function followNotice(
  target: Target,
  source: SourceTable,
  notice: Notice,
  position: string,
): Promise<void> {
  if (notice.kind === "table") {
    return await fitTable(target, source, notice, position);
  }
  const owned = await ownedTable(target, source, notice.kind === "copy");
  const statements = notice.kind === "copy"
    ? await startCopy(target.sql, source, owned, position)
    : endCopy(target.sql, source, owned, notice.since);
  if (statements.length === 0) return;
  await target.ledger.commit({ position, statements, timeoutMs: 0 });
}

/** Throws unless a notice has given the table to this mirror. A new copy makes up for lost changes. */
export async function ownedTable(
  { sql, mirror }: Target,
  source: SourceTable,
  beginsCopy = false,
): Promise<OwnedTable> {
  const sqlName = sqlNameOf(targetOf(mirror.template, source));
  const table = await readTarget(sql, sqlName);
  const claim = await claimOf(sql, sqlName);
  if (!table || !claim || claim.lost_changes && !beginsCopy) {
    throw missedCopy(source, sqlName, claim);
  }
  await requireOwnable(sql, mirror, source, table, claim);
  return { table, claim };
}

function missedCopy(
  source: SourceTable,
  sqlName: string,
  claim: Claim | undefined,
): Error {
  return new MissedCopy(
    source,
    claim?.lost_changes
      ? `The target has lost changes of ${sqlName}, as after a restore or a failover`
      : `Table ${sqlName} is missing at the target, or has not got the rows that the source has copied`,
  );
}

async function fitTable(
  { sql, mirror, ledger }: Target,
  source: SourceTable,
  notice: Notice & { kind: "table" },
  position: string,
): Promise<void> {
  const { types, serials = [], hasCopy, database } = notice;
  const target = targetOf(mirror.template, source);
  const sqlName = sqlNameOf(target), sourceName = sqlNameOf(source);
  const found = await readTarget(sql, sqlName);
  const claim = await claimOf(sql, sqlName);
  const isWritten = sqlName === sourceName ||
    (await claimOf(sql, sourceName))?.mirror === mirror.name;
  if (isWritten && database === await databaseIdOf(sql)) {
    throw loopStop(source, target);
  }
  await requireOwnable(sql, mirror, source, found, claim);
  const isIntact = found && claim?.origin === source.origin &&
    !claim.lost_changes;
  if (hasCopy && !isIntact) throw missedCopy(source, sqlName, claim);
  const isOld = position < ledger.position;
  const wanted = { source, target, types, serials, isOld };
  const migrations = await migrationsFor(sql, wanted, found);
  if (claim && !claim.lost_changes && migrations.length === 0) return;
  const statements = [
    ...migrations.map((text) => ({ text })),
    sql`insert into conveyor.mirror_tables as t (target, source, mirror)
      values (${sqlName}, ${sourceName}, ${mirror.name})
      on conflict (target) do update set lost_changes = false`,
  ];
  await ledger.commit({ statements, timeoutMs: 0 }).catch((error) => {
    if (!(error instanceof postgres.PostgresError) || isTemporary(error)) {
      throw error;
    }
    throw mirrorStop(
      `The mirror stops at table ${tableLabel(source)}: ${wordsOf(error)}. ` +
        `Mend that, or run at the target: ${migrations.join("; ")}`,
    );
  });
}

async function startCopy(
  sql: Sql,
  source: SourceTable,
  { table, claim }: OwnedTable,
  position: string,
): Promise<Work["statements"]> {
  if (claim.origin === source.origin && position <= claim.since!) return [];
  requireKeyIndex(source, table);
  const oldKeys = oldKeysOf(claim), key = source.key.map(identifier);
  const hasOld = await hasRows(sql, table);
  const texts = [
    `drop table if exists ${oldKeys}`,
    ...hasOld
      ? [
        `create table ${oldKeys} as select ${key} from ${alone(table)}`,
        `create index on ${oldKeys} (${key})`,
        `analyze ${oldKeys}`,
      ]
      : [],
  ];
  return [
    ...texts.map((text) => ({ text })),
    sql`update conveyor.mirror_tables
      set origin = ${source.origin}, since = ${position}, lost_changes = false,
        old_key = ${hasOld ? keyText(source) : null}
      where id = ${claim.id}`,
    // An earlier target of this table gets no more changes, also if the option "table" names it again.
    sql`update conveyor.mirror_tables set lost_changes = true
      where mirror = ${claim.mirror} and source = ${claim.source} and id <> ${claim.id}`,
  ];
}

function endCopy(
  sql: Sql,
  source: SourceTable,
  { table, claim }: OwnedTable,
  since: string,
): Work["statements"] {
  if (claim.old_key === null || claim.origin !== source.origin) return [];
  const oldKeys = oldKeysOf(claim);
  const isOfThisCopy = since === claim.since && tracksKey(claim, source);
  const same = sameKey(table, requireKeyIndex(source, table), "t", "o");
  return [
    ...isOfThisCopy
      ? [{
        text: `delete from ${alone(table)} t using ${oldKeys} o where ${same}`,
      }]
      : [],
    { text: `drop table ${oldKeys}` },
    sql`update conveyor.mirror_tables set old_key = null where id = ${claim.id}`,
  ];
}

/** True if the table of old keys exists, and has the columns of the source's present key. */
export function tracksKey({ old_key }: Claim, source: SourceTable): boolean {
  return old_key === keyText(source);
}

/** If this text changes, the source copies the table again. */
function keyText({ key, columns }: SourceTable): string {
  return JSON.stringify(columns.filter(([name]) => key.includes(name)));
}
