/** The query for the rows that a cascade changes, in the SQL that PostgreSQL and SQLite share. */
import type {
  CascadeStep,
  ForeignKey,
} from "../../../core/records/table_change.ts";

/** The copy of a table that a cascade passes. */
export interface StepTable {
  /** SQL for the source's name of a column. */
  column(name: string): string;
  /** What a comparison takes in place of `value`, for this part of a key. */
  compared(part: ForeignKey[number], value: string, isOfParent?: true): string;
  /** What follows `from parents p`: these columns of the rows `t` that meet the condition, found by an index. */
  joined(columns: readonly string[], condition: string): string;
}

/**
 * A `with` clause that ends with the table `_conveyor_found`. That has the `rowId` of each changed row. `values` selects the
 * notice's values, under the names that the first key refers to.
 */
export function cascadeRows(
  steps: readonly CascadeStep[],
  tables: readonly StepTable[],
  values: string,
  rowId: readonly string[],
): string {
  const nameOf = (n: number): string =>
    n === steps.length ? "_conveyor_found" : `_conveyor_step_${n}`;
  const queries = steps.map(({ key, loops }, n) => {
    const table = tables[n]!, next = steps[n + 1]?.key;
    const referenced = [next ?? [], ...loops].flat()
      .map((it) => table.column(it.referenced));
    const columns = [...new Set([...next ? [] : rowId, ...referenced])];
    const matches = (key: ForeignKey): string =>
      key.map((it) =>
        `${table.compared(it, `t.${table.column(it.column)}`)} = ${
          table.compared(it, `p.${table.column(it.referenced)}`, true)
        }`
      ).join(" and ");
    const select = (parents: string, keys: readonly ForeignKey[]): string =>
      `select ${columns.map((it) => `t.${it}`)} from ${parents} p ${
        table.joined(columns, keys.map(matches).join(" or "))
      }`;
    const deeper = loops[0] ? ` union ${select(nameOf(n + 1), loops)}` : "";
    return `${nameOf(n + 1)} as (${select(nameOf(n), [key])}${deeper})`;
  });
  return `with recursive ${nameOf(0)} as (${values}), ${queries}`;
}

/** The parts of each index that a step needs. */
export function indexesOf(
  { key, loops }: CascadeStep,
  table: StepTable,
): string[][] {
  return [key, ...loops].map((parts) =>
    parts.map((it) => table.compared(it, table.column(it.column)))
  );
}
