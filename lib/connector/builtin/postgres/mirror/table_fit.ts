/** Creates a table of the target, or makes it fit a notice of the source. A table that fits costs no transaction. */
import {
  announcesCopy,
  type TableNotice,
} from "../../../../data/table_change.ts";
import type { ChangeCursor } from "../../../../mirror/cursor.ts";
import { TableWait } from "../../../../mirror/stops.ts";
import type { TableName } from "../../../contract.ts";
import { identifier } from "../../../sql/clauses.ts";
import { ownerAdvice } from "./advice.ts";
import type { Alteration } from "./alteration.ts";
import { resetCollation, widenColumn } from "./columns.ts";
import { fitPartitions, hasPartitions } from "./partitions.ts";
import type { Place } from "./place.ts";
import { awaitRebuild } from "./rebuild.ts";
import { followRules } from "./rules.ts";
import { sqlNameOf } from "./sql_names.ts";
import {
  columnSql,
  planColumns,
  planRules,
  tableCreation,
} from "./table_plan.ts";
import type { PostgresTarget } from "./target.ts";
import {
  keyIndexOf,
  sourceTriggers,
  type TargetTable,
} from "./target_table.ts";

export async function fitTable(
  target: PostgresTarget,
  place: Place,
  changes: ChangeCursor,
  notice: TableNotice,
): Promise<void | "copy"> {
  const { table: source, position } = changes;
  // The target has seen later changes, so it may rightly differ.
  const isOld = position < target.ledger.position;
  if (await target.fitTypes(place, notice.types, isOld ? "add" : "hold")) {
    place = await target.placeOf(source);
  }
  let lacksValues = false;
  if (!await fits(target, place, changes, notice, isOld)) {
    // A new partition can move rows.
    if (place.table?.isPartitioned) await target.requireNoTriggers(place.table);
    lacksValues = await target.alter(place, "", async (alteration) => {
      const { sql, claim } = alteration;
      await sql`update conveyor.mirror_tables set lost_changes = false where id = ${claim.id}`;
      if (!place.table) await create(alteration, place, changes, notice);
      return await alter(target, alteration, place, changes, notice, isOld);
    });
  }
  if (notice.triggers && place.table && !place.state.isInherited) {
    await requireOwner(target, source, place.table, notice.triggers);
  }
  if (lacksValues || place.state.rebuild === "due") return "copy";
}

/** Only the owner of a table can keep these triggers from firing. */
async function requireOwner(
  target: PostgresTarget,
  source: TableName,
  table: TargetTable,
  triggers: readonly string[],
): Promise<void> {
  const [first] = sourceTriggers(table, { triggers });
  if (!first || table.isOwned) return;
  throw new TableWait(
    source,
    `the trigger ${
      identifier(first.name)
    } would fire on the mirror's writes. ${await ownerAdvice(
      target.sql,
      table,
    )}`,
  );
}

async function fits(
  target: PostgresTarget,
  { table, next, claim, state }: Place,
  { table: source }: ChangeCursor,
  notice: TableNotice,
  isOld: boolean,
): Promise<boolean> {
  if (!table || !claim || claim.lost_changes) return false;
  const { added, widened, freed, misfits, loose } = planColumns(
    source,
    notice,
    next ?? table,
  );
  const { dropped, renamed, optional, state: after } = planRules(
    source,
    notice,
    table,
    state,
    isOld || target.keepsRules(state),
  );
  const { partitioning } = notice;
  return [added, widened, freed, misfits, loose, dropped, renamed, optional]
    .every(({ length }) => length === 0) &&
    keyIndexOf(next ?? table, source.key) !== undefined &&
    JSON.stringify(after) === JSON.stringify(state) &&
    (state.rebuild !== "running" || next !== undefined) &&
    (!partitioning || !table.isPartitioned ||
      await hasPartitions(
        target.sql,
        table.sqlName,
        partitioning,
        target.nameOf,
      ));
}

async function create(
  alteration: Alteration,
  { name, isPartition }: Place,
  { table: source }: ChangeCursor,
  { serials = [] }: TableNotice,
): Promise<void> {
  if (isPartition) {
    const free = { ...name, name: await alteration.freeName(name) };
    await alteration.renameTable(name, free);
  }
  await alteration.requireSchema(name.schema);
  await alteration.run(tableCreation(sqlNameOf(name), source, serials));
  if (alteration.state.rebuild) await awaitRebuild(alteration);
}

/** True if the rows then lack values, so that a copy must follow. */
async function alter(
  target: PostgresTarget,
  alteration: Alteration,
  { next }: Place,
  { table: source }: ChangeCursor,
  notice: TableNotice,
  isOld: boolean,
): Promise<boolean> {
  const table = await alteration.table(), { sqlName } = table;
  const keyIndex = keyIndexOf(table, source.key);
  const keepsAll = isOld || target.keepsRules(alteration.state);
  await followRules(
    alteration,
    planRules(source, notice, table, alteration.state, keepsAll),
    keyIndex?.name,
  );
  const { added, widened, freed, misfits, loose } = planColumns(
    source,
    notice,
    table,
  );
  for (const name of loose) await resetCollation(alteration, name);
  for (const column of added) {
    const text = columnSql(column, notice.serials ?? []);
    await alteration.run(`alter table ${sqlName} add ${text}`);
  }
  for (const clause of freed) {
    await alteration.run(`alter table ${sqlName} ${clause}`);
  }
  if (notice.partitioning && table.isPartitioned) {
    await fitPartitions(alteration, notice.partitioning, target.nameOf);
  }
  const takesRows = (each: TargetTable | undefined): boolean => {
    if (!each || !keyIndexOf(each, source.key)) return false;
    const { added, widened, misfits } = planColumns(source, notice, each);
    return added.length + widened.length + misfits.length === 0;
  };
  const { rebuild } = alteration.state;
  let canWrite = rebuild ? takesRows(next) : keyIndex && misfits.length === 0;
  for (const [name, type] of rebuild ? [] : widened) {
    canWrite &&= await widenColumn(alteration, name, type);
  }
  if (!canWrite && !isOld) return Boolean(await awaitRebuild(alteration));
  return loose.length > 0 ||
    added.length > 0 && !isOld && !announcesCopy(notice);
}
