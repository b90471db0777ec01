/** Checks the table of a sink: at `apply`, and when a running stage opens it. */
import type { StageContext } from "../../shared/contract/contract.ts";
import { keyWarnings } from "../../shared/sql/table.ts";
import { TableKeeper } from "../../shared/sql/table_keeper.ts";
import { requireCreate, tableStore } from "./created_table.ts";
import type { Sql } from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { findingsOf, requirePrimary, tryInsert } from "./rights.ts";
import type { PostgresColumn } from "./table.ts";

/** Throws FailedPrecondition if the sink could store nothing. */
export async function checkSink(
  sql: Sql,
  options: SinkOptions,
  stage: StageContext,
): Promise<readonly string[]> {
  await requirePrimary(sql, options);
  const table = await keeperOf(sql, options, stage).check();
  if (!table) return await requireCreate(sql, options).then(() => []);
  const findings = await findingsOf(sql, table);
  await tryInsert(sql, options, table, findings);
  return [...findings.warnings, ...keyWarnings(options, table)];
}

/** A refusal would make dead letters of the records that name the table, so an obstacle is only a warning. */
export async function checkTable(
  sql: Sql,
  options: SinkOptions,
  keeper: TableKeeper<PostgresColumn>,
): Promise<readonly string[]> {
  const table = await keeper.check();
  if (!table) return await requireCreate(sql, options).then(() => []);
  const { obstacle, warnings } = await findingsOf(sql, table);
  return [
    ...obstacle
      ? [`No record can be written to ${table.name}: ${obstacle}`]
      : [],
    ...warnings,
    ...keyWarnings(options, table),
  ];
}

export function keeperOf(
  sql: Sql,
  options: SinkOptions,
  stage: StageContext,
): TableKeeper<PostgresColumn> {
  return new TableKeeper(options, tableStore(sql, options), stage);
}
