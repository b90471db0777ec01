/** The driver of `postgres` with `mirror: true`. */
import { History } from "../../../../mirror/history.ts";
import {
  mirrorStop,
  missedCopyWarning,
  tableLabel,
} from "../../../../mirror/stops.ts";
import { mirrorWriter } from "../../../../mirror/writer.ts";
import type {
  SinkDriver,
  SourceTables,
  StageName,
  TableName,
} from "../../../contract.ts";
import { databaseIdOf, serverOf, type Sql, withDatabase } from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { matcherOf } from "../table_patterns.ts";
import { claimOf, hasLedger, mayBeReplica } from "./ledger.ts";
import { PostgresMirror } from "./session.ts";
import {
  loopStop,
  type Mirror,
  requireOwnable,
  requireRole,
} from "./table_checks.ts";
import { readTarget, sqlNameOf, targetOf } from "./target_table.ts";

export const driver: SinkDriver<SinkOptions> = {
  check: (options, stage, source) =>
    withDatabase(
      options,
      (sql) => check(sql, options, stage, source),
    ),
  inspect: async (options) =>
    (await import("./inspector.ts")).mirrorInspector(options),
  open: (options, stage) => {
    const mirror = mirrorOf(options, stage), history = new History(stage);
    return mirrorWriter(
      serverOf(options),
      history,
      () => new PostgresMirror(options, mirror, history),
    );
  },
};

function mirrorOf(
  { table, replace_rows }: SinkOptions,
  { pipelineId, stageId }: StageName,
): Mirror {
  const name = `${pipelineId}/${stageId}`;
  const recopy = `conveyor recopy ${pipelineId}`;
  return { name, recopy, template: table, replacesRows: replace_rows };
}

async function check(
  sql: Sql,
  options: SinkOptions,
  stage: StageName,
  source: SourceTables | undefined,
): Promise<readonly string[]> {
  const mirror = mirrorOf(options, stage);
  const isUsed = await hasLedger(sql);
  if (!isUsed) await requireLedgerRights(sql);
  if (!source) return [];
  const isSameDatabase = source.database === await databaseIdOf(sql);
  const isReplica = await mayBeReplica(sql);
  const taken = new Map<string, TableName>();
  let isNew = source.tables.length > 0;
  for (const table of source.tables) {
    const target = targetOf(mirror.template, table);
    const sqlName = sqlNameOf(target);
    if (isSameDatabase && wouldRead(source, target)) {
      throw loopStop(table, target);
    }
    const other = taken.get(sqlName);
    if (other) {
      throw mirrorStop(
        `The tables ${tableLabel(other)} and ${
          tableLabel(table)
        } both have the target ${sqlName}. Use {{schema}} and {{table}} in the option "table"`,
      );
    }
    taken.set(sqlName, table);
    const found = await readTarget(sql, sqlName);
    const claim = isUsed ? await claimOf(sql, sqlName) : undefined;
    await requireOwnable(sql, mirror, table, found, claim);
    if (found) await requireRole(sql, found, isReplica);
    if (claim && found) isNew = false;
  }
  return isNew && source.hasRun ? [missedCopyWarning(stage)] : [];
}

function wouldRead(
  { tables, patterns, excluded }: SourceTables,
  { schema, name }: TableName,
): boolean {
  return tables.some((each) => each.schema === schema && each.name === name) ||
    matcherOf(patterns)(schema, name) && !matcherOf(excluded)(schema, name);
}

async function requireLedgerRights(sql: Sql): Promise<void> {
  const [row] = await sql`
    select coalesce(
        has_schema_privilege(to_regnamespace('conveyor'), 'create'),
        has_database_privilege(current_database(), 'create')
      ) as "mayCreate",
      format('create schema conveyor authorization %I', current_user) as mend`;
  if (row!.mayCreate) return;
  throw mirrorStop(
    'A mirror keeps its position in the schema "conveyor", and the user may not create it. ' +
      `Grant CREATE on the database, or run there: ${row!.mend}`,
  );
}
