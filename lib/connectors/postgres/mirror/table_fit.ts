/** Creates a table of the target, or makes it fit a notice of the source. Only an ALTER costs a transaction. */
import {
  announcesCopy,
  type SourceTable,
  type TableNotice,
} from "../../../core/records/table_change.ts";
import type { ChangeCursor } from "../../shared/mirror/cursor.ts";
import { idOf } from "../../shared/mirror/migrations/descriptions.ts";
import { tableLabel, TableWait } from "../../shared/mirror/stops.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { ownerAdvice } from "./advice.ts";
import type { Alteration } from "./alteration.ts";
import { resetCollation, widenColumn } from "./columns.ts";
import { createdColumns, fittingText, folded } from "./fitting.ts";
import { claimUpdate } from "./ledger.ts";
import { fitPartitions, hasPartitions } from "./partitions.ts";
import { type Destination, schemaCreation } from "./destination.ts";
import { awaitRebuild } from "./rebuild.ts";
import { followRules } from "./rules.ts";
import { isShortened, literal, sqlNameOf } from "./sql_names.ts";
import {
  columnSql,
  planColumns,
  planRules,
  tableCreation,
  withTypes,
} from "./table_plan.ts";
import { type TableState, withColumnAdded } from "./table_state.ts";
import type { PostgresTarget } from "./target.ts";
import {
  keyIndexOf,
  sourceTriggers,
  type TargetTable,
} from "./target_table.ts";
import { provideTypes } from "./target_types.ts";
import { usableName, usableTable } from "./usable_names.ts";

export async function fitTable(
  target: PostgresTarget,
  destination: Destination,
  changes: ChangeCursor,
  notice: TableNotice,
): Promise<void | "copy"> {
  const source = usableTable(changes.table, target.options),
    transactions = target.transactions!;
  logNames(target, destination, changes.table);
  // The target has seen later changes, so it may rightly differ.
  const isOld = transactions.hasPassed();
  const mayShare = transactions.takesNotices && !destination.state.rebuild &&
    !target.session.waits.get(idOf(source));
  const goal = isOld ? "add" : "hold";
  if (await provideTypes(target, destination, notice.types, goal, mayShare)) {
    destination = await target.placeOf(source);
  }
  const columns = createdColumns(source.columns, notice, target.options);
  const made = { ...source, columns };
  let lacksValues = false;
  const state = await stateWithoutAlter(
    target,
    destination,
    source,
    notice,
    isOld,
  );
  const isSettled = destination.table && destination.claim &&
    !destination.claim.lost_changes &&
    JSON.stringify(state) === JSON.stringify(destination.state);
  if (!isSettled && state && mayShare) {
    target.known.forget(destination);
    await transactions.addNotice(
      taking(target, destination, made, notice, state),
    );
  } else if (!isSettled) {
    // A new partition can move rows.
    if (destination.table?.isPartitioned) {
      await target.requireNoTriggers(destination.table);
    }
    lacksValues = await target.alter(destination, "", async (alteration) => {
      const { sql, claim } = alteration;
      await sql`update conveyor.mirror_tables set lost_changes = false where id = ${claim.id}`;
      if (!destination.table) {
        await create(alteration, destination, made, notice);
        alteration.state = withTypes(alteration.state, source, undefined);
      }
      return await alter(
        target,
        alteration,
        destination,
        source,
        notice,
        isOld,
      );
    });
  }
  if (notice.triggers && destination.table && !destination.state.isInherited) {
    await requireOwner(target, source, destination.table, notice.triggers);
  }
  if (lacksValues || destination.state.rebuild === "due") return "copy";
}

/** Logs the names that differ from the source's. Throws if two columns would share a name. */
function logNames(
  { session: { stage: { log } }, options }: PostgresTarget,
  { name, table, state }: Destination,
  source: SourceTable,
): void {
  const label = tableLabel(source), target = sqlNameOf(name);
  if (isShortened(name.name) || isShortened(name.schema)) {
    log[table ? "info" : "warn"]("Table has another name at the target", {
      table: label,
      target,
    });
  }
  const names = source.columns.map(([column]) => usableName(column, options));
  for (const [at, [column]] of source.columns.entries()) {
    const usable = names[at]!;
    if (usable === column) continue;
    if (names.indexOf(usable) !== names.lastIndexOf(usable)) {
      throw new TableWait(
        source,
        `the column ${identifier(column)} needs the name ${
          identifier(usable)
        } at the target, which another column has. Rename or exclude one of them`,
      );
    }
    if (usable === folded(column, options)) continue;
    const isNew = !state.types?.some(([each]) => each === usable);
    log[isNew ? "warn" : "info"]("Column has another name at the target", {
      table: label,
      column,
      target: usable,
    });
  }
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

/** The state after the notice. Undefined unless the table fits the notice, or need only be created. */
async function stateWithoutAlter(
  target: PostgresTarget,
  { table, next, state, isPartition }: Destination,
  source: SourceTable,
  notice: TableNotice,
  isOld: boolean,
): Promise<TableState | undefined> {
  const { dropped, renamed, optional, state: after } = planRules(
    source,
    notice,
    table,
    state,
    isOld || target.keepsRules(state),
    target.options,
  );
  if (dropped.length + renamed.length + optional.length > 0) return undefined;
  if (!table) return isPartition ? undefined : after;
  const { added, widened, freed, misfits, loose } = planColumns(
    source,
    notice,
    next ?? table,
    state,
  );
  const { partitioning } = notice;
  const fits = [added, widened, freed, misfits, loose]
    .every(({ length }) => length === 0) &&
    keyIndexOf(next ?? table, source.key) !== undefined &&
    (state.rebuild !== "running" || next !== undefined) &&
    (!partitioning || !table.isPartitioned ||
      await hasPartitions(
        target.sql,
        table.sqlName,
        partitioning,
        target.nameOf,
      ));
  return fits ? after : undefined;
}

/** The statements that claim a destination, and create its table if it is missing. They fail if another mirror was faster. */
function taking(
  { session, options }: PostgresTarget,
  destination: Destination,
  source: SourceTable,
  { serials = [] }: TableNotice,
  state: TableState,
): string[] {
  const { name, table, claim } = destination, sqlName = sqlNameOf(name);
  const claiming = claim
    ? claimUpdate(claim, { lost_changes: false })
    : `insert into conveyor.mirror_tables (target, source, mirror)
      values (${[sqlName, sqlNameOf(source), session.name].map(literal)})`;
  return [
    `with claim as (${claiming} returning id)
      insert into conveyor.table_states select id, ${
        literal(JSON.stringify({ ...state, fitting: fittingText(options) }))
      } from claim
      on conflict (id) do update set state = excluded.state`,
    ...schemaCreation(destination),
    ...table ? [] : [tableCreation(sqlName, source, serials)],
  ];
}

async function create(
  alteration: Alteration,
  { name, isPartition }: Destination,
  source: SourceTable,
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
  { next }: Destination,
  source: SourceTable,
  notice: TableNotice,
  isOld: boolean,
): Promise<boolean> {
  const table = await alteration.table(), { sqlName } = table;
  const keyIndex = keyIndexOf(table, source.key), before = alteration.state;
  const keepsAll = isOld || target.keepsRules(alteration.state);
  await followRules(
    alteration,
    planRules(
      source,
      notice,
      table,
      alteration.state,
      keepsAll,
      target.options,
    ),
    keyIndex?.name,
  );
  const { added, widened, freed, misfits, loose } = planColumns(
    source,
    notice,
    table,
    before,
  );
  for (const name of loose) await resetCollation(alteration, name);
  for (const column of createdColumns(source.columns, notice, target.options)) {
    if (!added.some(([name]) => name === column[0])) continue;
    const text = columnSql(column, notice.serials ?? []);
    await alteration.run(`alter table ${sqlName} add ${text}`);
    alteration.state = withColumnAdded(alteration.state, column[0]);
  }
  for (const clause of freed) {
    await alteration.run(`alter table ${sqlName} ${clause}`);
  }
  if (notice.partitioning && table.isPartitioned) {
    await fitPartitions(alteration, notice.partitioning, target.nameOf);
  }
  const takesRows = (each: TargetTable | undefined): boolean => {
    if (!each || !keyIndexOf(each, source.key)) return false;
    const { added, widened, misfits } = planColumns(
      source,
      notice,
      each,
      alteration.state,
    );
    return added.length + widened.length + misfits.length === 0;
  };
  const { rebuild } = alteration.state;
  let canWrite = rebuild ? takesRows(next) : keyIndex && misfits.length === 0;
  for (const [name, type] of rebuild ? [] : widened) {
    canWrite &&= await widenColumn(alteration, name, type);
  }
  if (widened.length > 0) {
    alteration.state = withTypes(
      alteration.state,
      source,
      await alteration.table(),
    );
  }
  if (!canWrite && !isOld) return Boolean(await awaitRebuild(alteration));
  return loose.length > 0 ||
    added.length > 0 && !isOld && !announcesCopy(notice);
}
