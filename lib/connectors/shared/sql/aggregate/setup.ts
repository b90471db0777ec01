/** Checks the tables of `aggregate` against the options, and creates what is missing. */
import { quote } from "../../../../base/errors.ts";
import type { KeyOrigins } from "../../contract/facts.ts";
import { tableMisfit } from "../table.ts";
import { definitionOf } from "./definition.ts";
import { headConflict, noOrigins, rebuildAdvice } from "./head.ts";
import type { AggregateOptions } from "./options.ts";
import type { Store, Write } from "./store.ts";
import { markConflict, tableMark } from "./table_mark.ts";
import {
  columnNamed,
  columnsOf,
  type Found,
  groupColumn,
  headIn,
  headInsert,
  headQuery,
  ledgerStatements,
  stateColumn,
  tableFault,
  totalsStatements,
} from "./tables.ts";

export type Target = Pick<Write, "tables" | "columns">;

/** Changes nothing. Throws FailedPrecondition if the sink could not write, or must not. */
export async function checkTables(
  store: Store,
  options: AggregateOptions,
): Promise<void> {
  const found = await store.find();
  await missingSteps(store, options, noOrigins, found);
  const { tables, columns, hasLedger, hasHeads } = found;
  const hasTotals = columns.length > 0;
  await store.requireRights(tables, !hasTotals || !hasLedger || !hasHeads);
  const trials = [
    ...hasTotals ? writesTo(tables.totals, groupColumn) : [],
    ...hasHeads ? writesTo(tables.heads, "name") : [],
    ...hasLedger ? writesTo(tables.ledger, "page") : [],
    ...hasLedger ? [`delete from ${tables.ledger}`] : [],
  ];
  // The server checks the rights, and runs nothing.
  for (const trial of trials) await store.query(`explain ${trial}`);
}

export async function prepareTables(
  store: Store,
  options: AggregateOptions,
  origins: KeyOrigins,
): Promise<Target> {
  let found = await store.find();
  const steps = await missingSteps(store, options, origins, found);
  if (steps.length > 0) {
    await store.create(steps);
    found = await store.find();
  }
  const columns = columnsOf(definitionOf(options.aggregate!)).map((column) => {
    const { type } = columnNamed(store.dialect, found.columns, column.name)!;
    return { ...column, type };
  });
  return { tables: found.tables, columns };
}

export async function hasRows(
  store: Store,
  { tables, columns }: Found,
): Promise<boolean> {
  return columns.length > 0 &&
    (await store.query(`select 1 from ${tables.totals} limit 1`)).length > 0;
}

/** The statements that must run before the first write. */
async function missingSteps(
  store: Store,
  options: AggregateOptions,
  origins: KeyOrigins,
  found: Found,
): Promise<readonly string[]> {
  const { dialect } = store, aggregate = options.aggregate!;
  const wanted = columnsOf({
    window: aggregate.window,
    by: Array.from(aggregate.by ?? [], ([name]) => ({ name })),
    values: Array.from(aggregate.values, ([name, it]) => ({ name, ...it })),
  });
  // In this order, the first write of another router cannot look like rows without a head.
  const isFilled = await hasRows(store, found);
  const head = found.hasHeads && found.hasLedger
    ? headIn(await store.query(headQuery(dialect, found.tables)))
    : undefined;
  const fault = tableFault(dialect, wanted, found) ??
    (isFilled && headConflict(head, definitionOf(aggregate), origins));
  if (fault) throw tableMisfit(options, fault);
  const steps = totalsStatements(dialect, wanted, found);
  const lost = isFilled &&
    wanted.find(({ name }) => !columnNamed(dialect, found.columns, name));
  if (lost) {
    const reason = `its rows have lost the column ${quote(lost.name)}`;
    throw tableMisfit(options, `${reason}. ${rebuildAdvice}`);
  }
  const foreign = isFilled && await foreignRows(store, found);
  if (foreign) throw tableMisfit(options, foreign);
  if (steps.length > 0 && !options.create) {
    const lack = found.columns.length > 0 ? "lacks columns" : "does not exist";
    throw tableMisfit(
      options,
      `it ${lack}. Set create: true, or run: ${steps.join("; ")}`,
    );
  }
  return [
    ...ledgerStatements(dialect, found),
    ...head ? [] : [headInsert(dialect, found.tables)],
    ...steps,
  ];
}

/** One row shows a renamed table. Each write checks the rows that it changes. */
async function foreignRows(
  store: Store,
  { tables }: Found,
): Promise<string | undefined> {
  const rows = await store.query<{ state: unknown }>(
    `select ${stateColumn} as state from ${tables.totals} limit 1`,
  );
  // A column of JSON gives a list.
  const states = rows.map(({ state }) =>
    Array.isArray(state) ? JSON.stringify(state) : `${state}`
  );
  return markConflict(states, tableMark(tables));
}

function writesTo(table: string, key: string): string[] {
  return [
    `insert into ${table} (${key}) select ${key} from ${table}`,
    `update ${table} set ${key} = ${key}`,
  ];
}
