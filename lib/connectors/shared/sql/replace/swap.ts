/** Runs the steps of a swap in the open transaction of a database. */
import type { Log } from "../../../../base/log.ts";
import { identifier } from "../clauses.ts";
import {
  type DraftedTable,
  type SwappedTable,
  swapSteps,
  watchedColumns,
} from "./swap_steps.ts";

type Rows = readonly Readonly<Record<string, unknown>>[];
type Run = (sql: string, input?: string) => Rows | PromiseLike<Rows>;

/** The names of columns, by the name of their table. */
export type TableColumns = ReadonlyMap<string, readonly string[]>;

/** Resolves with the columns that have lost all their values. */
export async function swapRows(
  tables: readonly DraftedTable[],
  run: Run,
  override?: string,
): Promise<TableColumns> {
  const emptied = await watchValues(
    new Map(tables.map(({ name, oldColumns }) => [name, oldColumns])),
    run,
  );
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
  return await emptied();
}

/** Notes the columns that have a value. The returned function finds the columns that have lost all values. */
export async function watchValues(
  tables: TableColumns,
  run: Run,
  quoted: (column: string) => string = identifier,
): Promise<() => Promise<TableColumns>> {
  const where = async (
    given: TableColumns,
    queryOf: (table: string, columns: readonly string[]) => string,
  ): Promise<TableColumns> => {
    const asked = [...given].filter(([, columns]) => columns.length > 0);
    const found = asked.map(async ([table, columns]) => {
      const [row] = await run(queryOf(table, columns.map((it) => quoted(it))));
      return [
        table,
        columns.filter((_, n) => Number(row![`c${n}`]) > 0),
      ] as const;
    });
    return new Map(await Promise.all(found));
  };
  const filled = await where(
    tables,
    (table, columns) =>
      `select ${columns.map((it, n) => `count(${it}) as c${n}`)} from ${table}`,
  );
  return () =>
    where(
      filled,
      (table, columns) =>
        `select ${
          columns.map((it, n) =>
            `exists (select 1 from ${table}) and not exists (select 1 from ${table} where ${it} is not null) as c${n}`
          )
        }`,
    );
}

export function reportEmptied(emptied: TableColumns, log: Log): void {
  for (const [table, columns] of emptied) {
    if (columns.length === 0) continue;
    log.warn(
      "Columns had values, and are now NULL in each row, because the input has none for them",
      { table: table.replace(/["`]/g, ""), columns: columns.join(", ") },
    );
  }
}
