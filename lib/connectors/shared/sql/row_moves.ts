/**
 * Gives a row the new key of its source, before the record's insert updates it. So the row keeps the columns that
 * only the table has. If a row has the new key already, as after a repeat, that row stays and the old one goes.
 * Without a version, no table shows a repeat. So a repeated swap of two keys swaps those columns again.
 */
import { keyUpdateOf, oldValuesOf, unmovedRow } from "../sink/key_updates.ts";
import { Cells } from "./cells.ts";
import { identifier } from "./clauses.ts";
import type { Column, StoredColumn, Table } from "./table.ts";

/** Adds the old key of record `i` to the cells, if its row must move. Throws if that key is unknown. */
export function noteOldKey(cells: Cells, table: Table, i: number): void {
  const update = keyUpdateOf(cells.batch, i);
  if (!update) return;
  const { keyColumns } = table;
  const values = oldValuesOf(
    update,
    keyColumns.map((column) => ({
      names: [column.name, ...column.jsonPath?.slice(-1) ?? []],
      value: cells.value(column, i),
    })),
  );
  if (!values) return;
  if (values === "unknown") throw unmovedRow(update, table.name);
  const oldKeys = cells.oldKeys ??= new Cells(cells.batch, table);
  for (const [k, column] of keyColumns.entries()) {
    oldKeys.setJson(column, i, JSON.stringify(values[k]));
  }
}

/** The columns whose new values a move needs. */
export function movingColumns<C extends StoredColumn>(
  { keyColumns, versionColumn }: Table<C>,
): readonly Column<C>[] {
  return versionColumn ? [...keyColumns, versionColumn] : keyColumns;
}

/**
 * `values` has the SQL for the old key, and then for each of `movingColumns`. In PostgreSQL, they can be columns of
 * `source`, which has a row for each move. No key may then occur twice.
 */
export function moveStatements(
  { name, keyColumns, versionColumn }: Table,
  values: readonly string[],
  quoted: (name: string) => string = identifier,
  source?: string,
): string[] {
  const pairs = (first: number): string[] =>
    keyColumns.map((column, k) =>
      `${quoted(column.name)} = ${values[first + k]}`
    );
  const oldKey = pairs(0);
  const newKey = pairs(keyColumns.length);
  if (versionColumn) {
    const version = quoted(versionColumn.name);
    oldKey.push(`(${version} is null or ${version} <= ${values.at(-1)})`);
  }
  const isOld = oldKey.join(" and ");
  const isNew = newKey.join(" and ");
  // A DELETE of MySQL can read its own table only through a derived table with a limit.
  const isTaken =
    `exists (select 1 from (select 1 from ${name} where ${isNew} limit 1) as taken)`;
  const joined = (word: string) => source ? ` ${word} ${source}` : "";
  return [
    // A collation can make both keys equal.
    `delete from ${name}${
      joined("using")
    } where ${isOld} and not (${isNew}) and ${isTaken}`,
    `update ${name} set ${newKey.join(", ")}${joined("from")} where ${isOld}`,
  ];
}
