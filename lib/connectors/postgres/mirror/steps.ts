/** Carries out one step of a migration on a table that the mirror owns. A repeat of a step finds it done. */
import type {
  SourceTable,
  TableNotice,
} from "../../../core/records/table_change.ts";
import type { MigrationStep } from "../../shared/mirror/migrations/steps.ts";
import {
  columnHolds,
  takesAll,
} from "../../shared/column_types/column_changes.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import type { Alteration } from "./alteration.ts";
import { releaseColumn, widenColumn } from "./columns.ts";
import { requireRightToDrop } from "./dependents.ts";
import { createdColumns, type Fitting } from "./fitting.ts";
import { dropPartition, type Namer } from "./partitions.ts";
import { awaitRebuild } from "./rebuild.ts";
import { relax, writeRelaxed } from "./rules.ts";
import { literal, stemOf } from "./sql_names.ts";
import { columnSql, isChosen, rowsSql } from "./table_plan.ts";
import {
  including,
  withColumnAdded,
  withColumnRenamed,
} from "./table_state.ts";
import {
  alone,
  columnOf,
  keyIndexOf,
  readTarget,
  type TargetTable,
} from "./target_table.ts";
import { usableStep, usableTable } from "./usable_names.ts";

type Step<Kind> = Extract<MigrationStep, { kind: Kind }>;
type Outcome = "done" | "copy";

/** The source's new description, and the table before the step. */
interface Scene {
  readonly source: SourceTable;
  readonly notice: TableNotice;
  readonly table: TargetTable;
  readonly nameOf: Namer;
  readonly options: Fitting;
  /** True if a dropped column keeps its default and its NOT NULL. */
  readonly keepsRules: boolean;
}

export async function runStep(
  alteration: Alteration,
  scene: Scene,
  step: Exclude<MigrationStep, { kind: "rename table" }>,
): Promise<Outcome> {
  const outcome = await outcomeOf(alteration, {
    ...scene,
    source: usableTable(scene.source, scene.options),
  }, usableStep(step, scene.options));
  // The next table lacks this step, so it starts over.
  return alteration.state.rebuild ? awaitRebuild(alteration) : outcome;
}

async function outcomeOf(
  alteration: Alteration,
  scene: Scene,
  step: Exclude<MigrationStep, { kind: "rename table" }>,
): Promise<Outcome> {
  const { table } = scene;
  switch (step.kind) {
    case "drop partition":
      return removeRows(alteration, scene, step);
    case "rename column":
      return renameColumn(alteration, scene, step);
    case "retype":
      return retype(alteration, scene, step);
    case "add column":
      return addColumn(alteration, scene, step);
    case "new key": {
      const primary = table.uniqueKeys.find(({ isPrimary }) => isPrimary);
      const index = keyIndexOf(table, step.to);
      // The old primary key may stay only while the source has it too.
      const stays = index === primary ||
        scene.notice.constraints?.some(({ name, definition }) =>
          name === primary?.name &&
          !step.to.every((it) => definition.includes(it))
        );
      return index && stays ? "done" : awaitRebuild(alteration);
    }
    case "drop column":
      if (columnOf(table, step.name) && !scene.keepsRules) {
        await releaseColumn(alteration, step.name);
      }
      return "done";
    case "empty column":
      await emptyColumn(alteration, scene, step.name);
      return "done";
    default:
      return step satisfies never;
  }
}

async function removeRows(
  alteration: Alteration,
  { table, nameOf }: Scene,
  { partition }: Step<"drop partition">,
): Promise<Outcome> {
  if (
    table.isPartitioned &&
    await dropPartition(alteration, partition, nameOf(partition))
  ) return "done";
  // The rows of a table that waits for its new types go with all the others.
  if (!partition.rows || alteration.state.rebuild) return "copy";
  await alteration.write(
    `delete from ${alone(table)} t where ${rowsSql([partition.rows])}`,
  );
  return "done";
}

async function renameColumn(
  alteration: Alteration,
  { table, source }: Scene,
  { from, to }: Step<"rename column">,
): Promise<Outcome> {
  // The source has given the column the name that it has here.
  if (from === to) return "done";
  const rename = (table: string, old: string, name: string) =>
    `alter table ${table} rename ${identifier(old)} to ${identifier(name)}`;
  if (columnOf(table, from)) {
    if (columnOf(table, to)) {
      let aside = to;
      for (let n = 1; columnOf(table, aside); n++) {
        aside = `${stemOf(to)}_old_${n}`;
      }
      await alteration.run(rename(table.sqlName, to, aside));
      await releaseColumn(alteration, aside);
      await alteration.setAside({
        kind: "column",
        name: aside,
        reason: `the source has given its name to the column ${
          identifier(from)
        }`,
      });
    }
    await alteration.run(rename(await ownerOf(alteration, from), from, to));
  }
  // An exclusion must find the column in the rows that were set aside too.
  for (const name of await savedTables(alteration)) {
    await alteration.attempt(rename(name, from, to));
  }
  alteration.state = withColumnRenamed(alteration.state, from, to);
  // If both sides have both names, a restored router may have run this step again, and set the real values aside.
  const mayBeRepeat = columnOf(table, from) && columnOf(table, to) &&
    source.columns.some(([name]) => name === from);
  return mayBeRepeat || isOldKey(alteration, from) ? "copy" : "done";
}

async function retype(
  alteration: Alteration,
  { source, table }: Scene,
  { from, to, keepsValues }: Step<"retype">,
): Promise<Outcome> {
  const [name, type] = to, found = columnOf(table, name)?.type;
  if (found === undefined) return "done";
  const { state } = alteration;
  const seen = { ...state, types: state.types && [[name, from[1]] as const] };
  // A type stays if it is wider, if the target's owner has chosen it, or if the source goes by names.
  if (
    isChosen(found, to, seen) || takesAll(found, to) &&
      (columnHolds(found, type) || found !== from[1] || !source.id)
  ) {
    const retyped = state.retyped.filter((each) => each !== name);
    alteration.state = { ...state, retyped };
    return isOldKey(alteration, name) ? "copy" : "done";
  }
  if (
    !state.rebuild && (keepsValues || columnHolds(type, found)) &&
    await widenColumn(alteration, name, type)
  ) return isOldKey(alteration, name) ? "copy" : "done";
  // The swap would fail only after the whole copy, and stop all tables.
  await requireRightToDrop(alteration, table, new Map([[name, type]]));
  alteration.state = { ...state, retyped: including(state.retyped, name) };
  return awaitRebuild(alteration);
}

/** The server gives old rows a constant without a rewrite. A column that exists may have any values. */
async function addColumn(
  alteration: Alteration,
  { table, source, notice, options }: Scene,
  { column: [name], value }: Step<"add column">,
): Promise<Outcome> {
  if (columnOf(table, name)) return "copy";
  alteration.state = withColumnAdded(alteration.state, name);
  const column = createdColumns(source.columns, notice, options)
    .find(([it]) => it === name)!;
  const alter = `alter table ${table.sqlName}`;
  const text = value === null
    ? `${alter} add ${columnSql(column, notice.serials ?? [])}`
    : `${alter} add ${columnSql(column, [])} default ${literal(value)}; ` +
      `${alter} alter ${identifier(name)} drop default`;
  const refusal = await alteration.attempt(text);
  if (!refusal) return "done";
  // A domain can refuse the value, and an enum can have lost the label.
  await relax(alteration, refusal, source.key);
  await alteration.run(
    refusal.code.startsWith("2")
      ? `${alter} add ${columnSql(column, [])}`
      : text,
  );
  return "copy";
}

async function emptyColumn(
  alteration: Alteration,
  { table, source }: Scene,
  name: string,
): Promise<void> {
  const column = identifier(name);
  const emptying = (table: string): string =>
    `update ${table} set ${column} = null where num_nonnulls(${column}) > 0`;
  if (columnOf(table, name)) {
    await releaseColumn(alteration, name);
    await writeRelaxed(alteration, emptying(alone(table)), source.key);
  }
  for (const each of await savedTables(alteration)) {
    const saved = await readTarget(alteration.sql, each);
    if (!saved || !columnOf(saved, name)) continue;
    await alteration.write(`alter table ${each} drop ${column} cascade`);
  }
}

/** The tables that hold earlier rows of this one. */
async function savedTables({ sql, claim }: Alteration): Promise<string[]> {
  const rows = await sql`
    select name from conveyor.set_aside where table_id = ${claim.id} and kind in ('rows', 'table')`;
  return rows.map(({ name }) => name);
}

/** Only the table from which a column is inherited can rename it. */
async function ownerOf(
  { sql, sqlName }: Alteration,
  column: string,
): Promise<string> {
  const [row] = await sql`
    with recursive ancestors(id) as (
      select to_regclass(${sqlName})::oid union select inhparent from ancestors join pg_inherits on inhrelid = id
    )
    select format('%s.%I', relnamespace::regnamespace, relname) as name
    from ancestors join pg_class on oid = id
    join pg_attribute on attrelid = id and attname = ${column} and attinhcount = 0`;
  return row!.name;
}

/** True if a running copy notes old rows by this column. It can then no longer find them. */
function isOldKey({ claim }: Alteration, column: string): boolean {
  const key: readonly (readonly string[])[] = JSON.parse(claim.old_key ?? "[]");
  return key.some(([name]) => name === column);
}
