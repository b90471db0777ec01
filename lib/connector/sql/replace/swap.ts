/** Runs the steps of a swap in the open transaction of a database. */
import { identifier } from "../clauses.ts";
import {
  type DraftedTable,
  type SwappedTable,
  swapSteps,
  watchedColumns,
} from "./swap_steps.ts";

type Rows = readonly Readonly<Record<string, unknown>>[];

export async function swapRows(
  tables: readonly DraftedTable[],
  run: (sql: string, input?: string) => Rows | PromiseLike<Rows>,
  override?: string,
): Promise<void> {
  const swapped: SwappedTable[] = [];
  for (const table of tables) {
    const watched = watchedColumns(table);
    const tests = watched.map((column, n) =>
      `${identifier(column)} is null as c${n}`
    );
    const found = watched.length > 0
      ? await run(`select distinct ${tests} from ${table.draft}`)
      : [{}];
    const nullSets = found.map((row) => watched.filter((_, n) => row[`c${n}`]));
    swapped.push({ ...table, nullSets });
  }
  for (const { sql, input, refusal } of swapSteps(swapped, override)) {
    const found = await run(sql, input);
    if (refusal && found.length > 0) throw refusal;
  }
}
