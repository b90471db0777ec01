/**
 * Gives a table without a key the numbers of its rows as a key. One change can shift them all, so the table is
 * copied whole after changes, by one query.
 */
import { rowNumberName } from "../../../core/records/table_change.ts";
import { chunkBytesMax, listedNamesMax } from "../../shared/mirror/limits.ts";
import { listed } from "../../shared/mirror/name_list.ts";
import type { TableName } from "../../shared/contract/contract.ts";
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

/** What `apply` and `status` say about the mirrored tables that have no key. */
export function keylessWarnings(tables: readonly CatalogTable[]): string[] {
  const keyless = tables.filter((it) => it.keyless);
  return keyless.length === 0 ? [] : [
    `These tables have no key, so their copies are not in step with the other tables: ${
      listed(keyless.map(({ schema, name }) => `${schema}.${name}`))
    }. A reader can see a part of a transaction. Run: ${
      keyless.slice(0, listedNamesMax).map(keyStatement).join(" ")
    }`,
  ];
}

function tooLargeReason(table: TableName): string {
  const size = `${mysqlKeylessRowsMax} rows or ${chunkBytesMax >> 20} MiB`;
  return `it has no key, and more than ${size}. Run: ${keyStatement(table)}`;
}

/** An invisible column does not disturb the statements of an application. */
function keyStatement({ schema, name }: TableName): string {
  return `ALTER TABLE ${
    quoted(schema, name)
  } ADD my_row_id BIGINT UNSIGNED NOT NULL AUTO_INCREMENT INVISIBLE PRIMARY KEY;`;
}
