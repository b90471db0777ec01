/**
 * Gives a table without a key the numbers of its rows as a key. One change can shift them all, so the table is
 * copied whole after changes, by one query.
 */
import { rowNumberName } from "../../../data/table_change.ts";
import { chunkBytesMax } from "../../../mirror/limits.ts";
import type { TableName } from "../../../connector/contract.ts";
import { quoted } from "../connection.ts";
import { mysqlKeylessRowsMax } from "../limits.ts";
import type { CatalogTable } from "./catalog.ts";
import { columnOf } from "./columns.ts";

/** A query selects 0 for it, and the chunk numbers its rows. */
export const numberColumn = columnOf({
  name: rowNumberName,
  definition: "int",
  charset: null,
  collation: null,
})!;

export function withRowNumbers(table: CatalogTable): CatalogTable {
  return table.key.length > 0 ? table : {
    ...table,
    keyless: tooLargeReason(table),
    key: [numberColumn.name],
    columns: [...table.columns, numberColumn],
  };
}

/** An invisible column does not disturb the statements of an application. */
function tooLargeReason({ schema, name }: TableName): string {
  const size = `${mysqlKeylessRowsMax} rows or ${chunkBytesMax >> 20} MiB`;
  return `it has no key, and more than ${size}. Run: ALTER TABLE ${
    quoted(schema, name)
  } ADD my_row_id BIGINT UNSIGNED NOT NULL AUTO_INCREMENT INVISIBLE PRIMARY KEY;`;
}
