/** Runs a cascade in the transaction of its batch. A table gets an index at the first cascade that needs one. */
import type { CascadeNotice } from "../../../core/records/table_change.ts";
import {
  cascadeRows,
  indexesOf,
  type StepTable,
} from "../../shared/mirror/cascade_query.ts";
import type {
  StoreTable,
  VersionedTable,
} from "../../shared/mirror/versions/store.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { rowFault } from "../database.ts";
import {
  columnsNamed,
  type Value,
  valueOf,
  versionColumn,
  versionText,
} from "./layout.ts";
import type { SqliteStore } from "./store.ts";

/**
 * Returns why the table cannot take the cascade. A repeat finds no later row. The rows keep their versions, so the
 * end of a running copy still removes the old ones.
 */
export function runCascade(
  store: SqliteStore,
  { values, steps, set }: CascadeNotice,
  versioned: readonly VersionedTable[],
): string | undefined {
  const tables = versioned.map(([it]) => it),
    stepTables = tables.map(stepTable);
  const versions = versioned.map(([, it]) => versionText(it)),
    last = tables.at(-1)!;
  steps.forEach((step, n) => {
    for (const parts of indexesOf(step, stepTables[n]!)) {
      requireIndex(store, tables[n]!, parts);
    }
  });
  const { key } = steps[0]!, rowId = last.source.key.map(identifier);
  const given = key.map((it, n) =>
    `?${tables.length + n + 1} as ${identifier(it.referenced)}`
  );
  const settings = set?.map(([name]) => `${identifier(name)} = ?`);
  const news = set?.map(([name, text]) => binder(store, last, name)(text)) ??
    [];
  if (news.includes(undefined)) return "a column cannot hold its new value";
  // If another row already has the new key, that row is stale and is replaced.
  const change = settings
    ? `update or replace ${identifier(last.target)} set ${settings}`
    : `delete from ${identifier(last.target)}`;
  const statement = store.database.prepared(
    `${cascadeRows(steps, stepTables, `select ${given}`, rowId)} ${change}
    where (${rowId}) in (select ${rowId} from _conveyor_found)`,
  );
  const binders = key.map(({ column }) => binder(store, tables[0]!, column));
  try {
    for (const texts of values) {
      const olds = texts.map((text, n) => binders[n]!(text) ?? null);
      statement.run(...versions, ...olds, ...news as Value[]);
    }
  } catch (error) {
    const refusal = rowFault(error);
    if (!refusal) throw error;
    return refusal.message;
  }
}

function stepTable({ target }: StoreTable, step: number): StepTable {
  return {
    column: identifier,
    // With a sign, the parent's value takes the affinity of the child's column, so its index applies.
    compared: ({ ignoresCase }, value, isOfParent) =>
      ignoresCase ? `lower(${value})` : isOfParent ? `+${value}` : value,
    joined: (_, condition) =>
      `cross join ${
        identifier(target)
      } t on (${condition}) and t.${versionColumn} <= ?${step + 1}`,
  };
}

function binder(
  store: SqliteStore,
  { target, source }: StoreTable,
  name: string,
): (text: string | null) => Value | undefined {
  const affinity = store.affinities(target).get(name)!;
  const [column] = columnsNamed(source, [name]);
  return (text) => text === null ? null : valueOf(affinity, text, column!);
}

function requireIndex(
  { database, editor }: SqliteStore,
  { target, source }: StoreTable,
  parts: readonly string[],
): void {
  const first = source.key.slice(0, parts.length).map(identifier);
  if (parts.every((it) => first.includes(it))) return;
  const [found] = database.all(
    "select 1 from sqlite_schema where type = 'index' and tbl_name = ? collate nocase and instr(sql, ?)",
    target,
    `(${parts})`,
  );
  if (found) return;
  const name = `_conveyor_${crypto.randomUUID().slice(-12)}`;
  editor.alter(`create index ${name} on ${identifier(target)} (${parts})`);
}
