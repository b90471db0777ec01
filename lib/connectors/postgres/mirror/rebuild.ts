/**
 * Builds a table again if a type or the key changes so that its rows cannot be altered. Readers keep the old
 * rows while a copy fills the next table. One transaction then gives the table its new types, key and rows,
 * so it keeps its grants, indexes, views and the order of its columns.
 */
import type {
  RowSet,
  SourceColumn,
  SourceTable,
} from "../../../core/records/table_change.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { type Alteration, missingRight } from "./alteration.ts";
import { allowNullSql } from "./columns.ts";
import { type NewTypes, retypeSql, withoutDependents } from "./dependents.ts";
import { nextTableOf } from "./ledger.ts";
import { saveOldRows } from "./old_rows.ts";
import { writeRelaxed } from "./rules.ts";
import { sqlNameOf } from "./sql_names.ts";
import {
  planColumns,
  rowsSql,
  tableCreation,
  withTypes,
} from "./table_plan.ts";
import { sameKey } from "./table_statements.ts";
import {
  alone,
  columnOf,
  keyIndexOf,
  readTarget,
  type TargetTable,
  type UniqueKey,
} from "./target_table.ts";
import { dropUnusedTypes } from "./target_types.ts";

/** From now on the table skips its changes. The caller must see to it that a copy follows. */
export async function awaitRebuild(alteration: Alteration): Promise<"copy"> {
  const { sqlName, isOwned } = await alteration.table();
  // This statement changes nothing, but needs the owner. The swap would fail only after the whole copy.
  if (!isOwned) {
    await alteration.write(`alter table ${sqlName} set without oids`);
  }
  await alteration.write(
    `drop table if exists ${nextTableOf(alteration.claim)}`,
  );
  alteration.state = { ...alteration.state, rebuild: "due" };
  return "copy";
}

/** Creates the next table, at the start of a copy. */
export async function beginRebuild(
  alteration: Alteration,
  source: SourceTable,
): Promise<void> {
  await awaitRebuild(alteration);
  const { claim, state } = alteration, table = await alteration.table();
  const { misfits, widened } = planColumns(source, {}, table, state);
  const retyped = [...state.retyped, ...misfits, ...widened.map(([it]) => it)];
  const types = new Map(source.columns.map(([name, type]) => [name, type]));
  const columns = table.columns
    .filter(({ name }) => types.has(name) || state.fields.includes(name))
    .map(({ name, type }): SourceColumn => [
      name,
      retyped.includes(name) && types.get(name) || type,
    ]);
  const serials = table.columns.filter(({ name, isIdentity }) =>
    isIdentity && source.key.includes(name)
  ).map(({ name }) => name);
  await alteration.run(
    tableCreation(nextTableOf(claim), { columns, key: source.key }, serials),
  );
  alteration.state = { ...state, rebuild: "running" };
}

/** The old table, and the complete next one. */
interface Swap {
  readonly table: TargetTable;
  readonly next: TargetTable;
  readonly key: readonly string[];
  readonly types: NewTypes;
  /** The columns that only the target has. */
  readonly own: readonly string[];
  /** The condition for the rows of old partitions that stay. */
  readonly kept: string;
  /** The table for the old rows that have data which the source lacks. */
  readonly saved: string;
}

/** With `known`, the other rows that the source lacks are saved. */
export async function finishRebuild(
  alteration: Alteration,
  source: SourceTable,
  keptRows: readonly RowSet[],
  known: readonly RowSet[] | undefined,
): Promise<void> {
  const { sql, claim } = alteration, table = await alteration.table();
  const { key } = source;
  const next = (await readTarget(sql, nextTableOf(claim)))!;
  const types = new Map(
    next.columns.filter(({ name, type }) =>
      columnOf(table, name)?.type !== type
    )
      .map(({ name, type }) => [name, type]),
  );
  const own = table.columns.filter(({ name, isGenerated }) =>
    !isGenerated && !columnOf(next, name)
  ).map(({ name }) => name);
  if (known) {
    const match = matchOf({ table, key, types });
    const isOld = match
      ? `not exists(select from ${next.sqlName} n where ${
        sameKey(table, match, "n", "t")
      })`
      : "true";
    await saveOldRows(alteration, table, isOld, known);
  }
  const name = await alteration.freeName(alteration.name);
  const saved = sqlNameOf({ schema: "conveyor", name });
  const swap = { table, next, key, types, own, kept: rowsSql(keptRows), saved };
  let isAltered = false;
  const refusal = await alteration.attempt(() =>
    refill(alteration, swap, () => isAltered = true)
  );
  alteration.advice = undefined;
  // Another table is no way out of a missing right, or of a refused row.
  const ofRow = isAltered ? /^(22|23|54)/ : /^23/;
  if (refusal && (refusal.code === missingRight || ofRow.test(refusal.code))) {
    throw refusal;
  }
  if (refusal) await replace(alteration, refusal.message);
  else await alteration.run(`drop table ${next.sqlName}`);
  await dropUnusedTypes(alteration);
  alteration.state = {
    ...withTypes(alteration.state, source, next),
    rebuild: null,
    retyped: [],
  };
}

async function refill(
  alteration: Alteration,
  swap: Swap,
  onAltered: () => void,
): Promise<void> {
  const { table, key, types, own, kept, saved } = swap;
  const hasOwn = own.map((name) => `num_nonnulls(t.${identifier(name)}) > 0`);
  const savedCount = await alteration.write(
    `create table ${saved} as select * from ${alone(table)} t where ${
      [kept, ...hasOwn].join(" or ")
    }`,
  );
  await alteration.write(
    `${table.isReferenced ? "delete from" : "truncate"} ${alone(table)}`,
  );
  const index = keyIndexOf(table, key);
  const old = index ? undefined : table.uniqueKeys.find((it) => it.isPrimary);
  const alter = `alter table ${table.sqlName}`;
  const match = matchOf(swap);
  let keptCount = 0;
  await withoutDependents(
    alteration,
    table,
    { types, key: old?.name },
    async () => {
      if (old) await dropOldKey(alteration, swap, old);
      if (types.size > 0) await alteration.run(retypeSql(table, types));
      onAltered();
      await insertRows(alteration, swap, savedCount > 0 ? match : undefined);
      if (!index) {
        const name = old ? `constraint ${identifier(old.name)} ` : "";
        await alteration.run(
          `${alter} add ${name}primary key (${key.map(identifier)})`,
        );
      }
      if (savedCount > 0) keptCount = await insertKept(alteration, swap);
    },
  );
  // A conversion can refuse or round the values of a kept row.
  if (savedCount === 0 || match && keptCount === 0) {
    return await alteration.run(`drop table ${saved}`);
  }
  await alteration.setAside({
    kind: "rows",
    name: saved,
    reason:
      `${table.sqlName} was built again, and these rows have data that the source lacks`,
  });
}

/** The index that finds the old row for a row of the next table. Undefined after a change of the key. */
function matchOf(
  { table, key, types }: Pick<Swap, "table" | "key" | "types">,
): UniqueKey | undefined {
  return key.some((name) => types.has(name))
    ? undefined
    : keyIndexOf(table, key);
}

async function dropOldKey(
  alteration: Alteration,
  { table: { sqlName }, key }: Swap,
  { name, parts }: UniqueKey,
): Promise<void> {
  await alteration.run(
    `alter table ${sqlName} drop constraint ${identifier(name)}`,
  );
  const required = [...key, ...alteration.state.required];
  for (const { column } of parts) {
    if (required.includes(column!)) continue;
    await alteration.attempt(allowNullSql(sqlName, column!));
  }
}

/** With `match`, a row keeps the values of its own columns. Otherwise these get their defaults. */
async function insertRows(
  alteration: Alteration,
  { table, next, key, own, saved }: Swap,
  match: UniqueKey | undefined,
): Promise<void> {
  const now = await alteration.table(), sent = writtenColumns(now, next);
  const of = (row: string, names: readonly string[]): string[] =>
    names.map((name) => `${row}.${identifier(name)}`);
  const insert = (names: readonly string[], query: string) =>
    writeRelaxed(alteration, insertion(now, names, query), key);
  const fresh = `select ${of("n", sent)} from ${next.sqlName} n`;
  if (!match) return await insert(sent, fresh);
  const same = sameKey(table, match, "n", "t");
  await insert(
    [...sent, ...own],
    `select ${[...of("n", sent), ...of("t", own)]}
      from ${next.sqlName} n join ${saved} t on ${same}`,
  );
  await insert(
    sent,
    `${fresh} where not exists(select from ${saved} t where ${same})`,
  );
}

/** Brings the kept rows back if the new types take their texts. Returns their number. */
async function insertKept(
  alteration: Alteration,
  { next, types, own, kept, saved }: Swap,
): Promise<number> {
  const rows = `from ${saved} t where ${kept}`;
  const [row] = await alteration.sql.unsafe(`select count(*)::float8 ${rows}`);
  if (row!.count === 0) return 0;
  const now = await alteration.table();
  const names = [...writtenColumns(now, next), ...own];
  const values = names.map((name) =>
    `t.${identifier(name)}` +
    (types.has(name) ? `::text::${columnOf(now, name)!.plainType}` : "")
  );
  const query = `select ${values} ${rows} on conflict do nothing`;
  await alteration.attempt(() =>
    alteration.write(insertion(now, names, query))
  );
  return row!.count;
}

function writtenColumns(table: TargetTable, next: TargetTable): string[] {
  return next.columns.map(({ name }) => name)
    .filter((name) => columnOf(table, name)?.isGenerated === false);
}

function insertion(
  { sqlName }: TargetTable,
  names: readonly string[],
  query: string,
): string {
  return `insert into ${sqlName} (${
    names.map(identifier)
  }) overriding system value ${query}`;
}

/** Puts the next table in the place of a table that the server cannot alter, as for a new type of its partition key. */
async function replace(alteration: Alteration, reason: string): Promise<void> {
  const { name, claim } = alteration;
  await alteration.moveAside(
    name,
    `it cannot be altered (${reason}), so a new table has taken its name`,
  );
  const next = { schema: "conveyor", name: `next_${claim.id}` };
  await alteration.renameTable(next, name);
}
